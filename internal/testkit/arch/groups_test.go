package arch

import "testing"

func TestR15_groups_know_little_of_Kith(t *testing.T) {
	const general, shared = "knows nothing of Kith but presence", "no service, gateway or actor"
	runCases(t, CheckGroups, []breachCase{
		{"sys and work", "internal/sys/disk/x.go", importing("kith/presence", "kith/internal/work/task", "os"), nil},
		{"sys and the store", "internal/sys/disk/x.go", importing("kith/internal/store"), []string{general}},
		{"work and the domain", "internal/work/job/x.go", importing("kith/internal/domain/consent"), []string{general}},
		{"a new package of work", "internal/work/new/x.go", importing("kith/geo"), []string{general}},
		{"a kit in a test", "internal/sys/resolve/x_test.go", importing("kith/internal/testkit/dnstest"), nil},
		{"a kit in the product", "internal/sys/resolve/x.go", importing("kith/internal/testkit/dnstest"), []string{general}},
		{"the product in a test", "internal/work/job/x_test.go", importing("kith/internal/store/sqlite"), []string{general}},
		{"domain and types", "internal/domain/rest/x.go", importing("kith/geo", "kith/presence", "kith/internal/store", "kith/internal/domain/consent"), nil},
		{"domain and services", "internal/domain/rest/x.go", importing("kith/internal/account", "kith/internal/push", "kith/internal/store/sqlite"), []string{shared, shared, shared}},
		{"domain and the gateway", "internal/domain/rest/x.go", importing("kith/internal/gateway/ports"), []string{shared}},
		{"domain and actors", "internal/domain/rest/x.go", importing("kith/actors", "kith/internal/actor/life"), []string{shared, shared}},
		{"outside the groups", "internal/push/x.go", importing("kith/internal/account"), nil},
	})
}
