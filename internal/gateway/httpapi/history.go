package httpapi

import (
	"bufio"
	"cmp"
	"context"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/timetext"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// Rows per query of the database.
const (
	defaultPage = 1000 // of JSON without a limit
	exportPage  = 5000 // of a file without a limit, which continues to the end of the range
)

// HistoryParams are the parameters of both history calls; exported since huma
// sees no embedded type that is not. Times are read by
// parseTime, which is why they are strings here.
type HistoryParams struct {
	From   string `query:"from" example:"2026-01-31T12:00:00Z" doc:"Start, inclusive: an ISO 8601 date or time, or Unix milliseconds; defaults to the first fix"`
	To     string `query:"to" example:"1798761600000" doc:"End, exclusive, in the same forms as from; a date means the start of that day; defaults to now"`
	Limit  int    `query:"limit" minimum:"1" maximum:"10000" doc:"Maximum number of fixes per response; defaults to 1000 for json and to the whole range for other formats"`
	Cursor string `query:"cursor" maxLength:"512" doc:"The value of next in the previous response; from and to must be unchanged"`
	Format string `query:"format" enum:"json,geojson,gpx,csv" default:"json" doc:"Response format. Formats other than json omit fixes at 0, 0 and give the next page only in the Link header"`
	TZ     string `query:"tz" example:"Europe/Berlin" doc:"IANA time zone or UTC offset for a from or to that has no offset; defaults to UTC"`
}

type ownHistoryInput struct{ HistoryParams }

type userHistoryInput struct {
	UserPath
	HistoryParams
}

type historyOutput struct {
	ContentType string `header:"Content-Type"`
	Disposition string `header:"Content-Disposition" doc:"A file name, for formats other than json"`
	Link        string `header:"Link" doc:"The next page, as rel=\"next\"; absent on the last page"`
	Body        func(huma.Context)
}

func (p *publicAPI) registerHistory() {
	own := huma.Operation{
		OperationID: "own-history", Method: http.MethodGet, Path: "/v1/history", Summary: "List my fixes in time order",
		Tags: []string{"user"}, Security: needsUser, Middlewares: huma.Middlewares{p.asReader}, Responses: p.historyResponses(),
	}
	huma.Register(p.api, own, func(ctx context.Context, in *ownHistoryInput) (*historyOutput, error) {
		return p.history(ctx, callerOf(ctx).public, &in.HistoryParams, "/v1/history")
	})
	theirs := p.operatorCall("user-history", http.MethodGet, "/v1/users/{user}/history", "List a user's fixes in time order")
	theirs.Responses = p.historyResponses()
	huma.Register(p.api, theirs, func(ctx context.Context, in *userHistoryInput) (*historyOutput, error) {
		user, err := p.existingUser(ctx, "user", in.User)
		if err != nil {
			return nil, err
		}
		return p.history(ctx, user, &in.HistoryParams, "/v1/users/"+inPath(user)+"/history")
	})
}

// inPath writes a user for a path. "." and ".." are legal ids, and must not be
// taken for steps of the path.
func inPath(user presence.PublicID) string {
	if user == "." || user == ".." {
		return strings.ReplaceAll(string(user), ".", "%2E")
	}
	return url.PathEscape(string(user))
}

func (p *publicAPI) historyResponses() map[string]*huma.Response {
	page := answer("A page of fixes, or a file with the whole range. If a file cannot be completed, the connection is aborted", "application/json", schemaFor[HistoryBody](p.api))
	for _, f := range exports {
		if f.contentType != "application/json" {
			page.Content[f.contentType] = &huma.MediaType{Schema: &huma.Schema{Type: "string"}}
		}
	}
	return map[string]*huma.Response{"200": page, "default": p.errorsOf()}
}

func (p *publicAPI) history(ctx context.Context, user presence.PublicID, in *HistoryParams, path string) (*historyOutput, error) {
	q, problem := in.query()
	if problem != nil {
		return nil, problem
	}
	rows, next, err := p.ports.Histories.History(ctx, user, q)
	if err != nil {
		return nil, p.fail(err)
	}
	f := exports[in.Format]
	out := &historyOutput{ContentType: f.contentType, Body: func(c huma.Context) {
		_, w := humago.Unwrap(c)
		buffered := bufio.NewWriterSize(w, edge.PieceBytes)
		document := f.begin(buffered)
		for {
			edge.ExtendAnswer(w)
			for i := range rows {
				if f.file == "" || rows[i].Fix.At != (geo.Point{}) { // 0, 0 would draw a line to the Gulf of Guinea
					document.row(&rows[i])
				}
			}
			if next == "" || !in.whole() {
				break
			}
			if buffered.Flush() != nil {
				abort(w)
			}
			if rows, next, err = p.nextPage(ctx, user, q, next); err != nil {
				p.log.Warn("an export was aborted", "err", err)
				abort(w)
			}
		}
		document.end(next)
		if buffered.Flush() != nil {
			abort(w)
		}
	}}
	if f.file != "" {
		out.Disposition = `attachment; filename="` + f.file + `"`
	}
	if next != "" && !in.whole() {
		out.Link = "<" + path + "?" + in.following(next).Encode() + `>; rel="next"`
	}
	return out, nil
}

// nextPage continues an export. Each page has its own deadline, because an export may
// outlast the request's. A client that has left is noticed at the next write.
func (p *publicAPI) nextPage(ctx context.Context, user presence.PublicID, q ports.HistoryQuery, cursor string) ([]ports.HistoryRow, string, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.cfg.Within)
	defer cancel()
	q.Cursor = cursor
	return p.ports.Histories.History(ctx, user, q)
}

// abort ends a response so that the client sees a failure instead of a short file. It
// resets the connection: in HTTP/1.0, which proxies still use, a close marks the end of
// the body. It does not return.
func abort(w http.ResponseWriter) {
	if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
		if tcp, ok := conn.(interface{ SetLinger(int) error }); ok {
			_ = tcp.SetLinger(0)
		}
		_ = conn.Close()
	}
	panic(http.ErrAbortHandler)
}

// whole reports whether the response covers the whole range instead of one page.
func (in *HistoryParams) whole() bool { return in.Limit == 0 && in.Format != "json" }

func (in *HistoryParams) pageSize() int {
	if in.whole() {
		return exportPage
	}
	return cmp.Or(in.Limit, defaultPage)
}

// following is the query of the page after this one.
func (in *HistoryParams) following(cursor string) url.Values {
	v := url.Values{"cursor": {cursor}, "limit": {strconv.Itoa(in.pageSize())}, "format": {in.Format}}
	if in.From != "" {
		v.Set("from", in.From)
	}
	if in.To != "" {
		v.Set("to", in.To)
	}
	if in.TZ != "" {
		v.Set("tz", in.TZ)
	}
	return v
}

func (in *HistoryParams) query() (ports.HistoryQuery, *edge.Problem) {
	q := ports.HistoryQuery{Limit: in.pageSize(), Cursor: in.Cursor}
	zone, err := timetext.Zone(in.TZ)
	if err != nil {
		return q, edge.BadField("tz", "tz %v", err)
	}
	var problem *edge.Problem
	if q.From, problem = parseTime("from", in.From, zone); problem != nil {
		return q, problem
	}
	if q.To, problem = parseTime("to", in.To, zone); problem != nil {
		return q, problem
	}
	if in.To != "" {
		q.To = max(q.To, 1) // 0 would mean no end
	}
	if q.To != 0 && q.From >= q.To {
		return q, badTime("to", "to must be after from; it is exclusive, so a whole day ends at the next date")
	}
	for i := range len(in.Cursor) {
		if c := in.Cursor[i]; c <= ' ' || c > '~' {
			return q, edge.PortProblem(ports.ErrBadCursor)
		}
	}
	return q, nil
}

func badTime(field, detail string) *edge.Problem {
	p := edge.NewProblem(http.StatusBadRequest, wire.BadTime, "%s", detail)
	p.Field = field
	return p
}

// parseTime reads a date, a time or unix milliseconds. "" and times before 1970 are 0.
func parseTime(field, s string, zone *time.Location) (presence.Millis, *edge.Problem) {
	if s == "" {
		return 0, nil
	}
	t, err := timetext.Parse(s, zone)
	if err == nil {
		return presence.Millis(max(t.UnixMilli(), 0)), nil
	}
	whole, fraction, _ := strings.Cut(strings.TrimSpace(s), ".")
	n, notNumber := strconv.ParseInt(whole, 10, 64)
	switch {
	case notNumber != nil || strings.Trim(fraction, "0123456789") != "":
		return 0, badTime(field, field+" "+err.Error())
	case n > math.MaxInt64/1_000_000: // beyond what any database keeps as a time
		return 0, badTime(field, field+" is too far in the future; send Unix milliseconds or RFC 3339")
	case n != 0 && n < int64(wire.MinTime):
		return 0, badTime(field, field+" looks like seconds; send Unix milliseconds or RFC 3339")
	}
	return presence.Millis(n), nil
}
