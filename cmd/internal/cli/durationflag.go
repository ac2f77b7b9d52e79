package cli

import (
	"fmt"
	"reflect"
	"time"

	"github.com/alecthomas/kong"

	"github.com/kith-nearby/kith/internal/timetext"
)

// durationFlags makes flags accept the same durations as the configuration, such as 365d.
func durationFlags() kong.Option {
	return kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(func(ctx *kong.DecodeContext, target reflect.Value) error {
		var text string
		if err := ctx.Scan.PopValueInto("duration", &text); err != nil {
			return err
		}
		d, err := timetext.Duration(text)
		if err != nil {
			return fmt.Errorf("%q %w", text, err)
		}
		target.SetInt(int64(d))
		return nil
	}))
}
