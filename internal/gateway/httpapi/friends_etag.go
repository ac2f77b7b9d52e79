package httpapi

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// friendsETag returns the entity tag of a friend list. It depends only on the content, so all nodes agree.
func friendsETag(shares map[presence.PublicID]model.Share) string {
	sum := sha256.New()
	for _, friend := range slices.Sorted(maps.Keys(shares)) {
		s := shares[friend]
		_, _ = fmt.Fprintf(sum, "%q %d %d %d\n", string(friend), s.Mode, s.Until, s.Then) // a hash never fails
	}
	return fmt.Sprintf(`"%x"`, sum.Sum(nil)[:16])
}

// ifFriendsMatch makes If-Match a precondition of replacing a friend list (RFC 9110, 13.1.1). An
// empty header matches nothing, so a backend that has lost its tag overwrites nothing.
func ifFriendsMatch(ctx huma.Context, next func(huma.Context)) {
	r, _ := humago.Unwrap(ctx)
	if lines := r.Header.Values("If-Match"); lines != nil {
		ctx = huma.WithContext(ctx, requireETag(ctx.Context(), strings.Split(strings.Join(lines, ","), ",")))
	}
	next(ctx)
}

func requireETag(ctx context.Context, tags []string) context.Context {
	return fence.Require(ctx, func(friends map[presence.PublicID]*model.Friendship) bool {
		shares := make(map[presence.PublicID]model.Share, len(friends))
		for id, f := range friends {
			shares[id] = f.Mine
		}
		current := friendsETag(shares)
		return slices.ContainsFunc(tags, func(tag string) bool {
			tag = strings.TrimSpace(tag)
			return tag == current || tag == "*"
		})
	})
}
