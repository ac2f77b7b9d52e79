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
	messagesFile = "actors/messages.go"
	marker       = "IgnoreDeadLetterLogging"
)

// CheckMessages is R10.
func CheckMessages(t *Tree) []Breach {
	rows, where := t.messageTable()
	if rows == nil {
		return []Breach{{messagesFile, "the comment of type Message has no table that begins with the line \"message  from  to  delivery\""}}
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

// messageRows captures the rows of the table in the comment of type Message.
var messageRows = regexp.MustCompile(`//\tmessage +from +to +delivery\n((?://\t.*\n)+)(?://.*\n)*type Message `)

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

// messageTypes returns the types of package actors that are a Message, with
// where they stand: those with the marker method, and those that embed one. A
// marker method elsewhere is a breach, for all messages are in one file.
func (t *Tree) messageTypes() (messages map[string]string, breaches []Breach) {
	messages = map[string]string{}
	for _, f := range t.Go {
		if f.Test || slices.Contains(kits, f.Dir) { // whose actors are of tests too
			continue
		}
		for n := range ast.Preorder(f.Syntax) {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Name.Name == marker && n.Recv != nil && f.Dir != "actors" {
					breaches = append(breaches, Breach{t.at(n.Pos()), "a message outside of package actors: all that crosses actors stands in " + messagesFile})
				}
			case *ast.TypeSpec:
				name, ok := t.Types.Defs[n.Name].(*types.TypeName)
				if ok && f.Dir == "actors" && name.Exported() && !name.IsAlias() && hasMarker(name.Type()) {
					messages[name.Name()] = t.at(n.Pos())
				}
			}
		}
	}
	return messages, breaches
}

// hasMarker is false for an interface, because a pointer to one has no methods.
func hasMarker(typ types.Type) bool {
	return types.NewMethodSet(types.NewPointer(typ)).Lookup(nil, marker) != nil
}
