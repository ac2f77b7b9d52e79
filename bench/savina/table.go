package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/kith-nearby/kith/bench/internal/trial"
)

// row has the costs of all rounds of a job.
type row struct {
	job   job
	costs map[contender][]trial.Cost
}

type clock struct {
	name string
	read func(trial.Cost) time.Duration
}

var clocks = []clock{
	{"CPU", func(c trial.Cost) time.Duration { return c.CPU }},
	{"Wall", func(c trial.Cost) time.Duration { return c.Wall }},
}

func (r row) milliseconds(c contender, k clock) float64 {
	var all []float64
	for _, cost := range r.costs[c] {
		all = append(all, k.read(cost).Seconds()*1000)
	}
	return trial.Median(all)
}

// column has a cell for each row. Only ratios have a mean and a worst.
type column struct {
	title       string
	cells       []string
	mean, worst string
}

func timeColumn(rows []row, c contender, k clock) column {
	name := string(c)
	if c == erlang {
		name = "Erlang"
	}
	col := column{title: fmt.Sprintf("%s ms, %s", k.name, name)}
	for _, r := range rows {
		col.cells = append(col.cells, fmt.Sprintf("%.1f", r.milliseconds(c, k)))
	}
	return col
}

func ratioColumn(rows []row, c contender, k clock) column {
	col := column{title: fmt.Sprintf("%s, %s ÷ Erlang", k.name, c)}
	var logs, worst float64
	for _, r := range rows {
		ratio := r.milliseconds(c, k) / r.milliseconds(erlang, k)
		logs, worst = logs+math.Log(ratio), max(worst, ratio)
		col.cells = append(col.cells, fmt.Sprintf("%.2f", ratio))
	}
	col.mean, col.worst = fmt.Sprintf("%.2f", math.Exp(logs/float64(len(rows)))), fmt.Sprintf("%.2f", worst)
	return col
}

func columnsOf(rows []row, contenders []contender) []column {
	names, sizes := column{title: "Workload", mean: "Geometric mean", worst: "Worst"}, column{title: "n"}
	for _, r := range rows {
		names.cells, sizes.cells = append(names.cells, r.job.name), append(sizes.cells, strconv.Itoa(r.job.n))
	}
	columns := []column{names, sizes}
	for _, k := range clocks {
		var ratios []column
		for _, c := range contenders {
			columns = append(columns, timeColumn(rows, c, k))
			if c != erlang && hasRatios(contenders) {
				ratios = append(ratios, ratioColumn(rows, c, k))
			}
		}
		columns = append(columns, ratios...)
	}
	return columns
}

func hasRatios(contenders []contender) bool {
	return len(contenders) > 1 && slices.Contains(contenders, erlang)
}

func writeTable(out io.Writer, rows []row, contenders []contender) error {
	columns, table := columnsOf(rows, contenders), tabwriter.NewWriter(out, 0, 0, 1, ' ', 0)
	line := func(cell func(column) string) {
		for _, col := range columns {
			fmt.Fprintf(table, "| %s\t", cell(col))
		}
		fmt.Fprintln(table, "|")
	}
	line(func(col column) string { return col.title })
	fmt.Fprintln(table, "| ---\t"+strings.Repeat("| ---:\t", len(columns)-1)+"|")
	for i := range rows {
		line(func(col column) string { return col.cells[i] })
	}
	if hasRatios(contenders) {
		line(func(col column) string { return col.mean })
		line(func(col column) string { return col.worst })
	}
	return table.Flush()
}
