package protocol

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// Text lists the effects of a Step without positions, one per line, as the scripts of tests hold them.
func Text(out *actors.Outbox) string {
	var b strings.Builder
	for i := range out.Effects {
		b.WriteString(EffectText(&out.Effects[i]) + "\n")
	}
	return b.String()
}

// AddressText is Address.String with the name of a server's kind.
func AddressText(a actors.Address) string {
	return KindName(a.Kind) + strings.TrimPrefix(a.String(), a.Kind.String())
}

// EffectText is Effect.String with the server's kinds and effects.
func EffectText(e *actors.Effect) string {
	switch a := ArgsOf(e); e.Kind {
	case actors.Send, actors.Start, actors.Monitor, actors.Demonitor:
		return strings.Replace(e.String(), e.To.String(), AddressText(e.To), 1)
	case WelcomeEffect:
		return fmt.Sprintf("welcome conn=%d session=%d radius=%.0f exit=%.0f", a.Conn, a.Welcome.Session, a.Welcome.Radius, a.Welcome.ExitRadius)
	case PushEffect:
		return fmt.Sprintf("push conn=%d %v", a.Conn, a.Change)
	case NotifyEffect:
		return fmt.Sprintf("notify conn=%d %v %s", a.Conn, a.Notice.Kind, a.Notice.User)
	case TellEffect:
		return fmt.Sprintf("tell conn=%d %v", a.Conn, e.Value)
	case CloseEffect:
		return fmt.Sprintf("close conn=%d %d", a.Conn, a.Code)
	case LoadFriendsEffect:
		return "load-friends"
	case LoadFriendEffect:
		return fmt.Sprintf("load-friend %d", a.User)
	case RememberEffect:
		return "remember"
	case PermitEffect:
		return fmt.Sprintf("permit %v", e.Value)
	case ConsultEffect:
		return fmt.Sprintf("consult %v", e.Value)
	case LocateEffect:
		return fmt.Sprintf("locate %v", a.Users)
	case CacheEffect:
		return fmt.Sprintf("cache %v", e.Value)
	case UncacheEffect:
		return fmt.Sprintf("uncache %v", e.Value)
	case PublishEffect:
		t := e.Value.(*model.Transition)
		return fmt.Sprintf("publish friend=%d near=%t", t.Friend, t.Near)
	case DoEffect:
		return "do " + describe(e.Value)
	case StandEffect:
		s := e.Value.(*registry.Standing)
		return fmt.Sprintf("stand %v %v lost=%t draining=%t exit=%t", s.Instance, s.Phase, s.Lost, s.Draining, s.Exit)
	}
	return e.String()
}

// describe is the type and the fields of a command or a reply, without its
// package. Neither holds a position. (%+v would show one that embeds an Instance
// as that alone.)
func describe(v any) string {
	fields := reflect.ValueOf(v)
	if fields.Kind() != reflect.Struct {
		return fmt.Sprintf("%T", v)
	}
	all := make([]string, fields.NumField())
	for i := range all {
		all[i] = fmt.Sprintf("%s:%+v", fields.Type().Field(i).Name, fields.Field(i))
	}
	return fields.Type().Name() + "{" + strings.Join(all, " ") + "}"
}
