package arch

import (
	"fmt"
	"go/ast"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const (
	protocolDir  = "internal/actor/protocol"
	messagesFile = protocolDir + "/doc.go"
	marker       = "IgnoreDeadLetterLogging"
)

// CheckMessages is R10.
func CheckMessages(t *Tree) []Breach {
	rows, where := t.messageTable()
	if rows == nil {
		return []Breach{{messagesFile, "the package comment has no table that begins with the line \"message  from  to  delivery\""}}
	}
	messages, breaches := t.messageTypes()
	for _, name := range slices.Sorted(maps.Keys(messages)) {
		if !slices.Contains(rows, name) {
			breaches = append(breaches, Breach{messages[name], fmt.Sprintf("%s is a message and not in the table of %s: add its row, from, to and delivery", name, messagesFile)})
		}
	}
	for i, name := range rows {
		if messages[name] == "" {
			breaches = append(breaches, Breach{where, fmt.Sprintf("the table lists %s, which is no message", name)})
		}
		if slices.Contains(rows[:i], name) {
			breaches = append(breaches, Breach{where, fmt.Sprintf("the table lists %s twice", name)})
		}
	}
	return breaches
}

// messageRows captures the rows of the table in the package comment.
var messageRows = regexp.MustCompile(`//\tmessage +from +to +delivery\n((?://\t.*\n)+)(?://.*\n)*package `)

// messageTable returns the first column of the table, nil if there is none.
func (t *Tree) messageTable() (rows []string, where string) {
	text := string(t.Text[messagesFile])
	at := messageRows.FindStringSubmatchIndex(text)
	if at == nil {
		return nil, ""
	}
	for line := range strings.Lines(text[at[2]:at[3]]) {
		rows = append(rows, strings.Fields(line)[1])
	}
	return rows, fmt.Sprintf("%s:%d", messagesFile, 1+strings.Count(text[:at[1]], "\n"))
}

// messageTypes returns the exported messages of package protocol, with where they stand: the types that
// have the marker method or embed a message. Outside of it and the runtime, that method is a breach.
func (t *Tree) messageTypes() (messages map[string]string, breaches []Breach) {
	specs, marked := map[string]*ast.TypeSpec{}, map[string]bool{"actors.Msg": true}
	for _, f := range t.Go {
		if f.Test || slices.Contains(kits, f.Dir) || f.Dir == "actors" { // a kit's actors are of tests too
			continue
		}
		for n := range ast.Preorder(f.Syntax) {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Name.Name != marker || n.Recv == nil {
					continue
				}
				if marked[typeName(n.Recv.List[0].Type)] = true; f.Dir != protocolDir {
					breaches = append(breaches, Breach{t.at(n.Pos()), "a message outside of package protocol: all that crosses actors stands in " + messagesFile})
				}
			case *ast.TypeSpec:
				if f.Dir == protocolDir {
					specs[n.Name.Name] = n
				}
			}
		}
	}
	messages = map[string]string{}
	for name, spec := range specs {
		if spec.Name.IsExported() && isMessage(name, specs, marked) {
			messages[name] = t.at(spec.Pos())
		}
	}
	return messages, breaches
}

// isMessage goes by names, because the types of other packages are not loaded.
func isMessage(name string, specs map[string]*ast.TypeSpec, marked map[string]bool) bool {
	if marked[name] || specs[name] == nil {
		return marked[name]
	}
	fields, ok := specs[name].Type.(*ast.StructType)
	return ok && slices.ContainsFunc(fields.Fields.List, func(f *ast.Field) bool {
		return f.Names == nil && isMessage(typeName(f.Type), specs, marked)
	})
}

func typeName(x ast.Expr) string { return strings.TrimPrefix(types.ExprString(x), "*") }
