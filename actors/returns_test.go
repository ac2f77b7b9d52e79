package actors_test

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/scratch"
)

// roundTrip returns what Reply sends, and what Answer makes of it.
func roundTrip[A any](answer A, err error) (sent any, _ A, _ error) {
	var q actors.Returns[A]
	out := &actors.Outbox{Asker: 1}
	q.Reply(out, answer, err)
	sent = out.Effects[0].Value
	failure, _ := sent.(error)
	answer, err = q.Answer(sent, failure)
	return sent, answer, err
}

func TestReturns_AnErrorReplacesTheAnswer(t *testing.T) {
	sent, answer, err := roundTrip(7, errTaken)
	require.Equal(t, errTaken, sent)
	require.Zero(t, answer)
	require.Equal(t, errTaken, err)
}

func TestReturns_ANilPointerTravelsAsNil(t *testing.T) {
	sent, answer, err := roundTrip[*int](nil, nil)
	require.True(t, sent == nil)
	require.Nil(t, answer)
	require.NoError(t, err)

	_, _, err = roundTrip[any](nil, nil)
	require.NoError(t, err)
}

func TestReturns_AnAnswerOfAnotherTypeIsAnError(t *testing.T) {
	_, err := isFree{}.Answer(47.14, nil)
	require.EqualError(t, err, "the actor answered with float64 instead of bool")
	_, err = isFree{}.Answer(nil, nil)
	require.EqualError(t, err, "the actor answered with <nil> instead of bool")
}

func TestReturns_AddsNothingToTheEncoding(t *testing.T) {
	text, err := json.Marshal(scratch.WithMark[actors.Message](isFree{}, 7))
	require.NoError(t, err)
	require.Equal(t, "{}", string(text))
}

// The snippets are checked as a part of package actors, without its imports.
func TestMistakesThatDoNotCompile(t *testing.T) {
	for snippet, want := range map[string]string{
		`func _(q Returns[bool], out *Outbox) { q.Reply(out, true, nil) }`:                                     "",
		`func _(q Returns[bool], out *Outbox) { q.Reply(out, "yes", nil) }`:                                    "as bool value",
		`var _ Query[int] = Returns[bool]{}`:                                                                   "wrong type for method Answer",
		`type s struct { Row; Core }; var _ Persistent = &s{}`:                                                 "missing method Users",
		`type s struct { Core }; func (s) Users() []presence.PublicID { return nil }; var _ Persistent = &s{}`: "missing method row",
	} {
		t.Run(want, func(t *testing.T) {
			if got := compileErrors(t, snippet); want == "" {
				require.Empty(t, got)
			} else {
				require.Contains(t, got, want)
			}
		})
	}
}

func compileErrors(t *testing.T, snippet string) (text string) {
	fset := token.NewFileSet()
	var files []*ast.File
	for name, src := range map[string]any{
		"persist.go": nil, "returns.go": nil, "row.go": nil,
		"snippet.go": `package actors; import "kith/presence"; var _ presence.PublicID; type (Core interface{}; Message interface{}; Outbox struct{}); ` + snippet,
	} {
		f, err := parser.ParseFile(fset, name, src, 0)
		require.NoError(t, err)
		files = append(files, f)
	}
	config := types.Config{Importer: onlyPublicID{}, Error: func(err error) {
		if e := err.(types.Error); fset.Position(e.Pos).Filename == "snippet.go" {
			text += e.Msg
		}
	}}
	_, _ = config.Check("actors", fset, files, nil) // Error has received all errors
	return text
}

// onlyPublicID imports every package as one that declares only presence.PublicID, or scratch.Mark.
type onlyPublicID struct{}

func (onlyPublicID) Import(name string) (*types.Package, error) {
	p := types.NewPackage(name, path.Base(name))
	p.Scope().Insert(types.NewTypeName(token.NoPos, p, "Mark", types.NewStruct(nil, nil)))
	p.Scope().Insert(types.NewTypeName(token.NoPos, p, "PublicID", types.Typ[types.String]))
	p.MarkComplete()
	return p, nil
}
