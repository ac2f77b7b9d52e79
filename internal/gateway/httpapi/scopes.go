package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/wire"
)

// operationScopes lists the scopes that an API key needs for each operation.
var operationScopes = map[string]edge.Scopes{
	"list-users":      edge.ScopeUsers,
	"put-user":        edge.ScopeUsers,
	"get-user":        edge.ScopeUsers,
	"suspend-user":    edge.ScopeUsers,
	"resume-user":     edge.ScopeUsers,
	"disconnect-user": edge.ScopeUsers,
	"make-friends":    edge.ScopeUsers,
	"end-friends":     edge.ScopeUsers,
	"list-friends":    edge.ScopeUsers,
	"replace-friends": edge.ScopeUsers,
	"devices":         edge.ScopeUsers,
	"revoke-device":   edge.ScopeUsers,
	"revoke-devices":  edge.ScopeUsers,
	"cancel-invites":  edge.ScopeUsers,
	"erase-user":      edge.ScopeUsers | edge.ScopeHistoryDelete,

	"add-device": edge.ScopeDevices,
	// An invite gives all rights of the user. It does not need the scopes that are newer than it.
	"invite-user": edge.AllScopes &^ (edge.ScopeDevices | edge.ScopePlaces | edge.ScopeReports),

	"list-reports":  edge.ScopeReports,
	"close-report":  edge.ScopeReports,
	"close-reports": edge.ScopeReports,

	"list-user-places":  edge.ScopePlaces,
	"put-user-place":    edge.ScopePlaces,
	"delete-user-place": edge.ScopePlaces,

	"presence":        edge.ScopePresence,
	"resync-webhooks": edge.ScopePresence,

	"list-rooms":         edge.ScopeRooms,
	"put-room":           edge.ScopeRooms,
	"get-room":           edge.ScopeRooms,
	"close-room":         edge.ScopeRooms,
	"invite-to-room":     edge.ScopeRooms,
	"list-room-invitees": edge.ScopeRooms,

	"user-history":        edge.ScopeHistoryRead,
	"all-histories":       edge.ScopeHistoryRead,
	"delete-user-history": edge.ScopeHistoryDelete,
}

// unscopedOperations refuse all scoped keys; see refuseScopedKeys.
var unscopedOperations = []string{"list-actors", "show-actor", "remove-actors"}

// scopesOf returns the scopes that op needs. An operation that is not listed needs all.
func scopesOf(op *huma.Operation) edge.Scopes {
	return cmp.Or(operationScopes[op.OperationID], edge.AllScopes)
}

func checkScopes(op *huma.Operation, held edge.Scopes) *edge.Problem {
	if held&edge.FormerDevices == edge.FormerDevices {
		held |= edge.ScopeDevices
	}
	missing := scopesOf(op) &^ held
	if missing == 0 {
		return nil
	}
	return edge.NewProblem(http.StatusForbidden, wire.Forbidden,
		"the API key lacks a scope for this call; use another key, or add to its entry in auth.scoped_keys: %s", strings.Join(missing.Names(), ", "))
}

// describeScopes names the scopes in op's security requirement for API keys.
func describeScopes(op *huma.Operation) {
	if slices.Contains(unscopedOperations, op.OperationID) {
		return
	}
	op.Security = slices.Clone(op.Security)
	for i, need := range op.Security {
		if _, ok := need["operator"]; ok {
			op.Security[i] = map[string][]string{"operator": scopesOf(op).Names()}
		}
	}
	if scopesOf(op) == edge.ScopeDevices {
		op.Security = append(op.Security, map[string][]string{"operator": edge.FormerDevices.Names()})
	}
}
