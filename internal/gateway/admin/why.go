package admin

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

// explainWithin is less than the timeout of kith why and of the operator's page.
const explainWithin = 4 * time.Second

func whyHandler(users ports.Explainer) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var ids [2]presence.PublicID
		for i, field := range []string{"viewer", "user"} {
			var err error
			if ids[i], err = presence.ParseExistingID(r.PathValue(field)); err == nil && ids[0] == ids[1] {
				err = errors.New("the viewer and the user are the same; name two different users")
			}
			if err != nil {
				edge.BadField(field, "%s", err).Write(w)
				return
			}
		}
		ctx, cancel := context.WithTimeout(r.Context(), explainWithin)
		defer cancel()
		answer, err := users.Why(ctx, ids[0], ids[1])
		if problem, ok := errors.AsType[*edge.Problem](err); ok {
			problem.Write(w)
		} else if err != nil {
			edge.PortProblem(err).Write(w)
		} else {
			edge.WriteBody(w, http.StatusOK, answer)
		}
	}
}
