package cli

import (
	"net/http"
	"strings"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
)

// namesakes returns the ids of the other users whose name or first name is id or name, and whether id exists.
// It serves only hints, so it finds nobody if the users cannot be listed or exceed one page.
func (t *nodeTarget) namesakes(c *console, id, name string) (others []string, exists bool) {
	var page httpapi.UsersBody
	if t.request(c, http.MethodGet, "/v1/users?limit=200", nil, &page) != nil || page.Next != "" {
		return nil, false
	}
	matches := func(s string) bool { return strings.EqualFold(s, id) || strings.EqualFold(s, name) }
	for _, u := range page.Users {
		if first, _, _ := strings.Cut(u.Name, " "); string(u.User) == id {
			exists = true
		} else if first != "" && (matches(u.Name) || matches(first)) {
			others = append(others, string(u.User))
		}
	}
	return others, exists
}
