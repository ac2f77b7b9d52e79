package httpapi

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/presence"
)

// ReportsBody is a page of the open reports.
type ReportsBody struct {
	Reports []ListedReportBody `json:"reports" doc:"At most 20, newest first"`
	Next    string             `json:"next,omitempty" doc:"The cursor of the next page; absent on the last"`
}

// ListedReportBody is a report of a stranger.
type ListedReportBody struct {
	ID      string            `json:"id" example:"mzxw6ytboi2dsnbt"`
	TS      presence.Millis   `json:"ts" doc:"When it was first made, in Unix milliseconds"`
	User    presence.PublicID `json:"user,omitempty" example:"bob" doc:"The reported account; absent after its erasure"`
	By      presence.PublicID `json:"by,omitempty" example:"ann" doc:"The reporter; absent after their erasure"`
	Reason  string            `json:"reason" doc:"The reasons of merged reports are separated by a vertical bar between spaces"`
	Name    string            `json:"name" doc:"The alias that the reporter last saw"`
	Card    json.RawMessage   `json:"card,omitempty" doc:"The card that the reporter last saw"`
	Text    string            `json:"text,omitempty" doc:"The reported user's greeting, or first reply"`
	Earlier json.RawMessage   `json:"earlier,omitempty" doc:"Up to ten earlier aliases and cards that the reporter may have seen, newest first: an array of objects with name and card"`

	Messages []greeting.ReportedMessage `json:"messages" doc:"Up to 100 messages of the two as the reporter had them, oldest first"`
}

// ClosedReportsBody is the result of closing the reports of one reporter.
type ClosedReportsBody struct {
	Closed int `json:"closed" doc:"The number of reports that were open"`
}

type reporterQuery struct {
	By string `query:"by" required:"true" example:"ann" doc:"The reporter"`
}

type reportPath struct {
	ID string `path:"id" doc:"The id of the report"`
}

func (p *publicAPI) registerReports() {
	call := func(id, method, path, summary, description string) huma.Operation {
		op := p.operatorCall(id, method, "/v1/reports"+path, summary)
		op.Description = description
		if p.ports.Reports == nil {
			op.Middlewares = append(op.Middlewares, func(ctx huma.Context, _ func(huma.Context)) {
				p.refuse(ctx, edge.Unavailable("this server keeps no reports"))
			})
		}
		return op
	}
	huma.Register(p.api, call("list-reports", http.MethodGet, "", "List the open reports of strangers",
		"A reporter has one open report about an account; further ones are merged into it. A report is kept for 90 days. An erasure removes that user's id and texts from it. Treat all texts as untrusted."), p.listReports)
	huma.Register(p.api, call("close-report", http.MethodDelete, "/{id}", "Close a report", "Deletes the report. The reporter's block stays."),
		func(ctx context.Context, in *reportPath) (*struct{}, error) {
			return p.noContent(p.ports.Reports.Close(ctx, in.ID), "no such report; it may have been closed already")
		})
	// The reporter is in the query, because release 0.10 would take a further segment of the path for a report's id.
	huma.Register(p.api, call("close-reports", http.MethodDelete, "", "Close all reports that a user has filed",
		"Deletes them. The reporter's blocks stay, and so do reports about that user."), p.closeReportsBy)
}

func (p *publicAPI) closeReportsBy(ctx context.Context, in *reporterQuery) (*struct{ Body ClosedReportsBody }, error) {
	reporter, err := parseUser("by", in.By)
	if err != nil {
		return nil, err
	}
	closed, err := p.ports.Reports.CloseBy(ctx, reporter)
	if err != nil {
		_, err = p.noContent(err, "no such user; name the reporter as the list of reports does")
		return nil, err
	}
	return &struct{ Body ClosedReportsBody }{ClosedReportsBody{closed}}, nil
}

func (p *publicAPI) listReports(ctx context.Context, in *cursorInput) (*struct{ Body ReportsBody }, error) {
	page, next, err := p.ports.Reports.List(ctx, in.Cursor)
	if err != nil {
		return nil, p.fail(err)
	}
	body := ReportsBody{Reports: make([]ListedReportBody, len(page)), Next: next}
	for i, r := range page {
		body.Reports[i] = ListedReportBody{
			ID: r.ID, TS: r.Created, User: r.User, By: r.By, Reason: r.Reason, Name: r.Name, Card: []byte(r.Card), Text: r.Text, Earlier: []byte(r.Earlier),
			Messages: append([]greeting.ReportedMessage{}, r.Messages...),
		}
	}
	return &struct{ Body ReportsBody }{body}, nil
}
