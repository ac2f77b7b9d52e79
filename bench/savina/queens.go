package main

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
)

// N-queens: a master deals partial boards to workers in turn. A worker returns the extensions of
// a short board as new work, and searches a longer one to its end. The puzzle is solved n times,
// because the work of no two board sizes is ten times apart.

const (
	solverKind = rootKind + 1
	solvers    = 20
	boardSize  = 10
	splitDepth = 4
)

type (
	// board has the column of the queen in each of the first rows.
	board struct {
		actors.Msg
		columns []int
	}
	solution  struct{ actors.Msg }
	boardDone struct{ actors.Msg }
)

type queensMaster struct {
	asker                  actors.Ask
	solvers                []actors.Address
	dealt, done, solutions int
}

func (q *queensMaster) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		q.asker = out.Asker
		for range solvers {
			q.solvers = append(q.solvers, out.Spawn(solverKind, assign{boss: out.Self}))
		}
		for range m.n {
			q.deal(board{}, out)
		}
	case board:
		q.deal(m, out)
	case solution:
		q.solutions++
	case boardDone:
		if q.done++; q.done == q.dealt {
			out.Reply(q.asker, q.solutions+q.done)
		}
	}
}

func (q *queensMaster) deal(b board, out *actors.Outbox) {
	out.Send(q.solvers[q.dealt%solvers], b)
	q.dealt++
}

type solver struct{ master actors.Address }

func (s *solver) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case assign:
		s.master = m.boss
	case board:
		s.extend(m.columns, out)
		out.Send(s.master, boardDone{})
	}
}

func (s *solver) extend(columns []int, out *actors.Outbox) {
	if len(columns) == boardSize {
		out.Send(s.master, solution{})
		return
	}
	for column := range boardSize {
		if !isSafe(columns, column) {
			continue
		}
		longer := append(slices.Clip(columns), column)
		if len(columns) < splitDepth {
			out.Send(s.master, board{columns: longer})
		} else {
			s.extend(longer, out)
		}
	}
}

func isSafe(columns []int, column int) bool {
	for row, other := range slices.Backward(columns) {
		distance := len(columns) - row
		if attacked := other == column || other == column-distance || other == column+distance; attacked {
			return false
		}
	}
	return true
}

// queensResult counts the solutions and the boards that are dealt, with masks of the attacked columns.
func queensResult(n int) int {
	var count func(row int, down, left, right uint) int
	count = func(row int, down, left, right uint) (sum int) {
		if row <= splitDepth || row == boardSize {
			sum++
		}
		for free := ^(down | left | right) & (1<<boardSize - 1); free != 0; free &= free - 1 {
			queen := free & -free
			sum += count(row+1, down|queen, (left|queen)<<1, (right|queen)>>1)
		}
		return sum
	}
	return n * count(0, 0, 0, 0)
}
