package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
)

type reportsCommand struct {
	List  reportsListCommand  `cmd:"" default:"withargs" help:"List the open reports, newest first."`
	Close reportsCloseCommand `cmd:"" help:"Delete a report, or all that one user has filed."`
}

// Help shows examples.
func (reportsCommand) Help() string { return reportsListCommand{}.Help() }

type reportsListCommand struct {
	JSON bool `name:"json" help:"Print one JSON object per report."`
	nodeTarget
}

// Help shows examples.
func (reportsListCommand) Help() string {
	return `A report has the reason, the reported user's alias and card, and the messages of the two.
It is kept for 90 days, or until it is closed. The word list can be omitted.

` + operatorHelp + `

Examples:

  kith reports list
  kith reports list --json`
}

// Run prints a page at a time.
func (cmd *reportsListCommand) Run(c *console) error {
	for cursor := ""; ; {
		var page httpapi.ReportsBody
		if err := cmd.request(c, http.MethodGet, "/v1/reports?cursor="+url.QueryEscape(cursor), nil, &page); err != nil {
			return err
		}
		if cursor == "" && len(page.Reports) == 0 {
			fmt.Fprintln(c.err, "kith: there are no open reports")
			return nil
		}
		var text bytes.Buffer
		for i := range page.Reports {
			if cmd.JSON {
				line, _ := json.Marshal(&page.Reports[i]) // cannot fail: it was decoded from JSON
				fmt.Fprintln(&text, printable(string(line)))
			} else {
				writeReport(&text, &page.Reports[i])
			}
		}
		if _, err := text.WriteTo(c.out); err != nil {
			return err
		}
		if cursor = page.Next; cursor != "" {
			continue
		}
		if !cmd.JSON {
			fmt.Fprintln(c.err, "kith: lock a user out with kith user suspend USER, and delete a report with kith reports close ID")
		}
		return nil
	}
}

func writeReport(w *bytes.Buffer, r *httpapi.ListedReportBody) {
	const erased = "an erased user"
	fmt.Fprintf(w, "Report %s, %s: %s reported %s\n", r.ID, localMinute(r.TS), cmp.Or(r.By, erased), cmp.Or(r.User, erased))
	for _, field := range [][2]string{{"Reason", r.Reason}, {"Alias", r.Name}, {"Card", string(r.Card)}, {"Earlier", string(r.Earlier)}} {
		if field[1] != "" {
			fmt.Fprintf(w, "  %-8s %s\n", field[0]+":", printable(field[1]))
		}
	}
	for _, m := range r.Messages {
		fmt.Fprintf(w, "  %s  %s: %s\n", localMinute(m.TS), m.From, printable(m.Text))
	}
	w.WriteByte('\n')
}

// printable replaces what could control the terminal, start a line or reverse the text by JSON's escapes.
func printable(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case r == '\n':
			b.WriteString(`\n`)
		case unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

type reportsCloseCommand struct {
	ID string `arg:"" optional:"" help:"The report's id, from kith reports."`
	By string `placeholder:"USER" help:"Instead of one report, close all that this user has filed."`
	nodeTarget
}

// Help shows examples.
func (reportsCloseCommand) Help() string {
	return `The reporter's blocks stay. Nobody is told.

` + operatorHelp + `

Examples:

  kith reports close $ID
  kith reports close --by carla`
}

// Run deletes a report, or those of one reporter.
func (cmd *reportsCloseCommand) Run(c *console) error {
	if (cmd.ID == "") == (cmd.By == "") {
		return usageError{errors.New("name either one report or --by USER; kith reports lists both")}
	}
	if cmd.By != "" {
		return cmd.closeBy(c)
	}
	if err := cmd.request(c, http.MethodDelete, "/v1/reports/"+url.PathEscape(cmd.ID), nil, nil); err != nil {
		return err
	}
	_, err := fmt.Fprintf(c.out, "Closed report %s.\n", cmd.ID)
	return err
}

func (cmd *reportsCloseCommand) closeBy(c *console) error {
	var result httpapi.ClosedReportsBody
	err := cmd.request(c, http.MethodDelete, "/v1/reports?by="+url.QueryEscape(cmd.By), nil, &result)
	if err != nil {
		return err
	}
	noun := "reports"
	if result.Closed == 1 {
		noun = "report"
	}
	_, err = fmt.Fprintf(c.out, "Closed %d %s by %s.\n", result.Closed, noun, cmd.By)
	return err
}
