package arch

import "testing"

func TestR14_shares_are_combined_in_one_place(t *testing.T) {
	tighter, breach := function("", "_ = model.Tighter(a, b)"), []string{"ask a visibility.Pair"}
	runCases(t, CheckVisibility, []breachCase{
		{"Tighter", "internal/account/x.go", tighter, breach},
		{"max of shares", "internal/account/x.go", function("", "_ = max(mode, share.At(now))"), breach},
		{"Tightest of shares", "internal/account/x.go", function("", "_ = visibility.Tightest(all.Mode, one.Mode)"), breach},
		{"Tightest of decisions", "internal/account/x.go", function("", "_ = visibility.Tightest(mode, pair.Mode(now))"), nil},
		{"max of times", "internal/account/x.go", function("", "_ = max(now, lift.At)"), nil},
		{"a test", "internal/account/x_test.go", tighter, nil},
		{"the rule itself", "internal/domain/visibility/x.go", tighter, nil},
	})
}
