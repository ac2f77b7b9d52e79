package app

import (
	"log/slog"
	"reflect"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/work/throttle"
)

// warnings logs the faults of placed actors that no caller is told of.
type warnings struct {
	log       *slog.Logger
	portable  map[reflect.Type]bool // the types that the courier knows
	reported  sync.Map              // of unlistedType; the program's kinds and types bound it
	lastSaves throttle.Lines[string]
}

type unlistedType struct {
	kind string
	reflect.Type
}

func (w *warnings) allow(types map[string]any) {
	w.portable = map[reflect.Type]bool{}
	for _, zero := range types {
		w.portable[reflect.TypeOf(zero)] = true
	}
}

func (w *warnings) checkAnswer(kind string, answer any) {
	switch answer.(type) {
	case nil, bool, string, []byte, int, int64, uint64, float64, actors.Address, life.Refusal, error:
	default:
		w.checkType(kind, answer)
	}
}

// checkType warns once of each type that would fail in a cluster, so that one node shows the mistake.
func (w *warnings) checkType(kind string, value any) {
	t := reflect.TypeOf(value)
	if w.portable[t] {
		return
	}
	if _, again := w.reported.LoadOrStore(unlistedType{kind, t}, true); !again {
		w.log.Warn("a request or an answer cannot cross nodes; add its type to node.Options.Messages", "kind", kind, "type", t.String())
	}
}

func (w *warnings) lastSaveFailed(kind string, id uint64, err error) {
	if skipped, ok := w.lastSaves.Allow(kind, time.Now()); ok {
		w.log.Warn("the last save of a durable actor has failed; save important changes before Stopping", "kind", kind, "id", id, "err", err, "more", skipped)
	}
}
