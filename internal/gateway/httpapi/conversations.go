package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// GreetingsBody is a page of the caller's greetings.
type GreetingsBody struct {
	Greetings  []ListedGreetingBody `json:"greetings" doc:"At most 20, newest first"`
	Next       string               `json:"next,omitempty" doc:"The cursor of the next page; absent on the last"`
	MatchShare string               `json:"match_share" enum:"lasting,opt_in" doc:"Whether the area that a match shares has no end, or ends with the sharer's opt-in"`
	Replies    bool                 `json:"replies" doc:"Whether the server allows replies"`
}

// ListedGreetingBody is the caller's side of a greeting.
type ListedGreetingBody struct {
	ID       string                `json:"id" example:"s~N5XW4ZLOMV2HI2DSMVSWM33VOI" doc:"Known only to the caller"`
	Sent     bool                  `json:"sent" doc:"The caller wrote first"`
	Name     string                `json:"name" doc:"The other person's alias, as the caller saw or received it; may be empty"`
	Card     json.RawMessage       `json:"card,omitempty" doc:"The other person's card, likewise. Treat its content as untrusted text"`
	State    string                `json:"state" enum:"open,accepted" doc:"A greeting that was dropped, declined or blocked stays open"`
	User     presence.PublicID     `json:"user,omitempty" example:"bob" doc:"The other person; only if accepted"`
	Messages []GreetingMessageBody `json:"messages" doc:"Oldest first"`

	OptInUntil presence.Millis `json:"opt_in_until,omitempty" doc:"The end of the opt-in in which the caller sent or received the greeting. If it is absent, that opt-in is over, and with match_share opt_in an acceptance shares nothing of the caller"`
}

// GreetingMessageBody is a message of a greeting.
type GreetingMessageBody struct {
	Mine bool            `json:"mine"`
	Text string          `json:"text" doc:"Untrusted text. That of the first message may be empty"`
	TS   presence.Millis `json:"ts" doc:"Unix milliseconds"`
}

// ReplyBody is a reply to a greeting.
type ReplyBody struct {
	Text string `json:"text" doc:"1 to 280 characters"`
	Key  string `json:"key,omitempty" maxLength:"64" doc:"A repeat with the same key adds nothing"`
}

// GreetingPath names one of the caller's greetings.
type GreetingPath struct {
	ID string `path:"id" doc:"The id of the greeting"`
}

type replyInput struct {
	GreetingPath
	Body ReplyBody
}

type cursorInput struct {
	Cursor string `query:"cursor" maxLength:"64" doc:"The value of next on the previous page"`
}

func (p *publicAPI) registerConversations() {
	const path = "/v1/me/greetings"
	operation := p.userOperations(p.ports.Conversations != nil, edge.PortError(ports.ErrNoStrangers).Message)
	huma.Register(p.api, operation("list-greetings", http.MethodGet, path, "List my greetings",
		"Lists sent and received greetings until 30 days after their last message. The WebSocket's me message reports changes."), p.listGreetings)
	huma.Register(p.api, operation("reply-to-greeting", http.MethodPost, path+"/{id}/reply", "Reply to a greeting",
		"Makes no friendship, and reveals no account. The sender of a greeting gets 409 until the other person has replied. "+
			"A greeting holds 50 messages. The answer does not say whether the reply was delivered."), p.reply)
	huma.Register(p.api, operation("close-greeting", http.MethodDelete, path+"/{id}", "Withdraw or decline a greeting",
		"Takes the greeting off the caller's list, and deletes its friend request. The sender's further greetings to that person are dropped for 30 days. "+
			"The friendship of an accepted greeting stays."),
		func(ctx context.Context, in *GreetingPath) (*struct{}, error) {
			ctx, cancel := p.outliveClient(ctx)
			defer cancel()
			return nil, p.failIf(p.ports.Conversations.Close(ctx, callerOf(ctx).id, in.ID))
		})
}

func (p *publicAPI) listGreetings(ctx context.Context, in *cursorInput) (*struct{ Body GreetingsBody }, error) {
	page, err := p.ports.Conversations.List(ctx, callerOf(ctx).id, in.Cursor)
	if err != nil {
		return nil, p.fail(err)
	}
	body := GreetingsBody{Greetings: make([]ListedGreetingBody, len(page.Greetings)), Next: page.Next, MatchShare: page.MatchShare, Replies: page.Replies}
	for i := range page.Greetings {
		body.Greetings[i] = greetingBody(&page.Greetings[i])
	}
	return &struct{ Body GreetingsBody }{body}, nil
}

func greetingBody(g *greeting.Greeting) ListedGreetingBody {
	b := ListedGreetingBody{ID: g.ID, Sent: g.Sent, Name: g.Name, Card: []byte(g.Card), State: "open", User: g.User, Messages: make([]GreetingMessageBody, len(g.Messages))}
	b.OptInUntil = g.OptInEnd
	if g.Accepted() {
		b.State = "accepted"
	}
	for i, m := range g.Messages {
		b.Messages[i] = GreetingMessageBody{Mine: m.Mine, Text: m.Text, TS: m.TS}
	}
	return b
}

func (p *publicAPI) reply(ctx context.Context, in *replyInput) (*struct{}, error) {
	if bad := wire.CheckText("text", in.Body.Text, wire.MaxGreeting); bad != nil {
		return nil, edge.WireProblem(bad)
	}
	if strings.TrimSpace(in.Body.Text) == "" {
		return nil, edge.BadField("text", "text is empty; write 1 to 280 characters")
	}
	return nil, p.failIf(p.ports.Conversations.Reply(ctx, callerOf(ctx).id, in.ID, in.Body.Text, in.Body.Key))
}
