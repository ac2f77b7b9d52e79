package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// ChoiceStamp orders a call with the user's other choices.
type ChoiceStamp struct {
	Key     string  `json:"key,omitempty" maxLength:"64" doc:"A repeat with the same key changes nothing"`
	AgeMS   float64 `json:"age_ms,omitempty" minimum:"0" doc:"Milliseconds since the user chose"`
	Awaited bool    `json:"awaited,omitempty" doc:"The user is still waiting for the result"`
}

// GreetingBody is a greeting.
type GreetingBody struct {
	Text string `json:"text,omitempty" doc:"At most 280 characters"`
	ChoiceStamp
}

// StrangerReportBody is a report of a stranger.
type StrangerReportBody struct {
	Reason string `json:"reason,omitempty" doc:"At most 500 characters"`
	ChoiceStamp
}

// StrangerBlocksBody lists the blocks that the caller has made by stranger id.
type StrangerBlocksBody struct {
	Blocks []StrangerBlockBody `json:"blocks" doc:"At most 5,000, newest first"`
}

// StrangerBlockBody is one of them.
type StrangerBlockBody struct {
	ID      string          `json:"id" doc:"Identifies the block, not the person"`
	Name    string          `json:"name,omitempty" doc:"The alias in the caller's list or in the greeting at the time of the block; absent if the stranger was in neither"`
	Created presence.Millis `json:"created" doc:"Unix milliseconds"`
}

type strangerInput[T any] struct {
	ID   string `path:"id" doc:"An id that the caller was shown within 48 hours, the id of a greeting, or the user of a greeting that the caller received. A block or a report also takes a friend, or the user of a friend request. A report also takes a blocked user, or the id of a block"`
	Body *T
}

func (in *strangerInput[T]) body() *T { return cmp.Or(in.Body, new(T)) }

func (p *publicAPI) registerGreetings() {
	port := p.ports.Strangers
	operation := p.userOperations(port != nil, edge.PortError(ports.ErrNoStrangers).Message)
	huma.Register(p.api, operation("greet-stranger", http.MethodPost, "/v1/strangers/{id}/greet", "Greet a stranger",
		"Sends a friend request under the caller's alias. The answer does not say whether it was delivered. Limited to 20 people in 24 hours. "+
			"Greeting back accepts a greeting, and delivers the text."),
		func(ctx context.Context, in *strangerInput[GreetingBody]) (*struct{}, error) {
			b := in.body()
			if bad := wire.CheckText("text", b.Text, wire.MaxGreeting); bad != nil {
				return nil, edge.WireProblem(bad)
			}
			return p.callStranger(ctx, in.ID, ports.OpRequest, b.Text, &b.ChoiceStamp)
		})
	huma.Register(p.api, operation("block-stranger", http.MethodPost, "/v1/strangers/{id}/block", "Block a stranger", "The block survives changes of id and pool."),
		func(ctx context.Context, in *strangerInput[ChoiceStamp]) (*struct{}, error) {
			return p.callStranger(ctx, in.ID, ports.OpBlock, "", in.body())
		})
	huma.Register(p.api, operation("report-stranger", http.MethodPost, "/v1/strangers/{id}/report", "Report a stranger",
		"Blocks the stranger, stores a report with the messages of the two, and causes the webhook stranger.reported. "+
			"Limited to 20 ids in 24 hours. Past that limit, the block is still stored, and the response is 429 with the field id."),
		func(ctx context.Context, in *strangerInput[StrangerReportBody]) (*struct{}, error) {
			b := in.body()
			if bad := wire.CheckText("reason", b.Reason, wire.MaxReason); bad != nil {
				return nil, edge.WireProblem(bad)
			}
			return p.callStranger(ctx, in.ID, ports.OpReport, b.Reason, &b.ChoiceStamp)
		})
	huma.Register(p.api, operation("stranger-blocks", http.MethodGet, "/v1/me/strangers/blocks", "List the strangers I have blocked", "Calls by user id do not change this list."),
		func(ctx context.Context, _ *struct{}) (*struct{ Body StrangerBlocksBody }, error) {
			all, err := port.StrangerBlocks(ctx, callerOf(ctx).id)
			if err != nil {
				return nil, p.fail(err)
			}
			blocks := make([]StrangerBlockBody, len(all))
			for i, b := range all {
				blocks[i] = StrangerBlockBody(b)
			}
			return &struct{ Body StrangerBlocksBody }{StrangerBlocksBody{blocks}}, nil
		})
	huma.Register(p.api, operation("lift-stranger-block", http.MethodDelete, "/v1/me/strangers/blocks/{id}", "Lift a block of a stranger", "Limited to five in 24 hours."),
		func(ctx context.Context, in *struct {
			ID string `path:"id" doc:"The id of the block"`
		},
		) (*struct{}, error) {
			return p.noContent(port.LiftBlock(ctx, callerOf(ctx).id, in.ID), "no such block; list them with GET /v1/me/strangers/blocks")
		})
}

func (p *publicAPI) callStranger(ctx context.Context, id string, op ports.FriendOp, text string, stamp *ChoiceStamp) (*struct{}, error) {
	f := &wire.Frame{Type: wire.Friend, Op: string(op), Call: wire.RoomCall{Text: text, Key: stamp.Key}, Awaited: stamp.Awaited}
	f.Age = time.Duration(min(stamp.AgeMS, float64(wire.MaxAge.Milliseconds()))) * time.Millisecond
	if !f.SetStranger(id) {
		return nil, edge.BadField("id", "id must be a stranger's id, a greeting's id, or the user of a greeting")
	}
	who := callerOf(ctx)
	if err := p.chargeChoice(who, f); err != nil {
		return nil, err
	}
	ctx, cancel := p.outliveClient(edge.WithChoice(ctx, f, p.cfg.Now()))
	defer cancel()
	return nil, p.failIf(p.ports.Strangers.CallStranger(ctx, who.id, edge.StrangerCall(f)))
}
