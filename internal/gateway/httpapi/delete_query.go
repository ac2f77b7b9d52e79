package httpapi

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
)

// destructive are the operations that delete history, which cannot be undone.
var destructive = []string{"delete-own-history", "delete-user-history", "erase-me", "erase-user"}

// strictDeletes refuses a query that a destructive operation would ignore in part. The caller
// probably meant to delete less.
func (p *publicAPI) strictDeletes(ctx huma.Context, next func(huma.Context)) {
	if op := ctx.Operation(); slices.Contains(destructive, op.OperationID) {
		if problem := checkQuery(op, ctx.URL().RawQuery); problem != nil {
			p.refuse(ctx, problem)
			return
		}
	}
	next(ctx)
}

func checkQuery(op *huma.Operation, raw string) *edge.Problem {
	var valid []string
	for _, param := range op.Parameters {
		if param.In == "query" {
			valid = append(valid, param.Name)
		}
	}
	advice := "this call takes none"
	if len(valid) > 0 {
		advice = "the valid parameters are " + strings.Join(valid, ", ")
	}
	query, err := url.ParseQuery(raw)
	if err != nil {
		return edge.BadField("query", "the query parameters are malformed or not percent-encoded; %s", advice)
	}
	for _, name := range slices.Sorted(maps.Keys(query)) {
		switch values := query[name]; {
		case !slices.Contains(valid, name):
			return edge.BadField("query", "the query has an unknown parameter; %s", advice)
		case len(values) > 1:
			return edge.BadField(name, "%s is repeated; %s, each at most once", name, advice)
		case values[0] == "":
			return edge.BadField(name, "%s is empty; give it a value or omit it", name)
		}
	}
	return nil
}
