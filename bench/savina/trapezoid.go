package main

import (
	"math"
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Trapezoidal approximation: workers integrate a function over equal parts of an interval, in n
// trapezoids each. The result is the area in millionths.

const (
	integratorKind = rootKind + 1
	integrators    = 100
	lowerBound     = 1.0
	upperBound     = 5.0
)

type (
	integrate struct {
		actors.Msg
		root        actors.Address
		from, width float64 // of the first trapezoid
		n           int
	}
	area struct {
		actors.Msg
		value float64
	}
)

func integrand(x float64) float64 {
	return math.Sin(x*x*x-1) / (x + 1) * math.Sqrt(1+math.Exp(math.Sqrt(2*x)))
}

func millionths(x float64) int { return int(math.Round(x * 1e6)) }

type trapezoidRoot struct {
	asker   actors.Ask
	pending int
	sum     float64
}

func (r *trapezoidRoot) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		r.asker, r.pending = out.Asker, integrators
		const part = (upperBound - lowerBound) / integrators
		for i := range integrators {
			out.Spawn(integratorKind, integrate{root: out.Self, from: lowerBound + float64(i)*part, width: part / float64(m.n), n: m.n})
		}
	case area:
		r.sum += m.value
		if r.pending--; r.pending == 0 {
			out.Reply(r.asker, millionths(r.sum))
		}
	}
}

type integrator struct{}

func (*integrator) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(integrate); ok {
		sum := 0.0
		for i := range m.n {
			x := m.from + float64(i)*m.width
			sum += (integrand(x) + integrand(x+m.width)) / 2 * m.width
		}
		out.Send(m.root, area{value: sum})
		out.Stop()
	}
}

// trapezoidResult uses Simpson's rule. The two agree to six places from about n = 1,000.
func trapezoidResult(int) int {
	const steps = 10_000
	const width = (upperBound - lowerBound) / steps
	sum := 0.0
	for i := range steps {
		x := lowerBound + float64(i)*width
		sum += (integrand(x) + 4*integrand(x+width/2) + integrand(x+width)) / 6 * width
	}
	return millionths(sum)
}
