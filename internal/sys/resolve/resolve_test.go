package resolve

import (
	"context"
	"net"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/dns/dnsmessage"

	"github.com/kith-nearby/kith/internal/testkit/dnstest"
)

func TestMain(m *testing.M) {
	dnstest.Install()
	os.Exit(m.Run())
}

// settled returns what Host answers once a lookup has ended, however long that takes.
func settled(t *testing.T, host string) []string {
	l, _ := names.begin(host)
	<-l.done
	addresses, _ := Host(t.Context(), host)
	l, _ = names.begin(host)
	<-l.done // so that no earlier lookup is running when the server's answer changes
	return addresses
}

func TestHost_ALookupOutlivesItsCaller(t *testing.T) {
	dns := dnstest.Start(t, dnstest.Answer{IP: "127.0.0.7", Delay: 2 * patience})
	over, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := Host(over, dns.Name)
	require.ErrorAs(t, err, new(*net.DNSError))
	require.ErrorIs(t, err, context.Canceled)
	settled(t, dns.Name)
	addresses, err := Host(over, dns.Name)
	require.NoError(t, err)
	require.Equal(t, []string{"127.0.0.7"}, addresses)
	settled(t, dns.Name)
}

func TestHost_TheLastAddressServesUntilThereIsAnotherAnswer(t *testing.T) {
	dns := dnstest.Start(t, dnstest.Failure)
	for _, step := range []struct {
		answer dnstest.Answer
		want   []string
	}{
		{dnstest.Failure, nil},
		{dnstest.Answer{IP: "127.0.0.7"}, []string{"127.0.0.7"}},
		{dnstest.Failure, []string{"127.0.0.7"}},
		{dnstest.Answer{IP: "127.0.0.8"}, []string{"127.0.0.8"}},
		{dnstest.NoSuchName, nil},
		{dnstest.Failure, nil},
	} {
		dns.Set(step.answer)
		require.Equal(t, step.want, settled(t, dns.Name), "%+v", step.answer)
	}
}

// A lookup consists of several queries, one for each search domain and type of address. By default,
// Go reports the denial of one although the query that matters has failed.
func TestHost_ADenialBesideAFailureIsNotBelieved(t *testing.T) {
	for name, failure := range map[string]dnstest.Answer{
		"SERVFAIL":        dnstest.Failure,
		"REFUSED":         {Code: dnsmessage.RCodeRefused},
		"NOTIMP":          {Code: dnsmessage.RCodeNotImplemented},
		"FORMERR":         {Code: dnsmessage.RCodeFormatError},
		"a lame referral": {NoRecursion: true},
	} {
		t.Run(name, func(t *testing.T) {
			dns := dnstest.Start(t, dnstest.Answer{IP: "127.0.0.7"})
			require.Equal(t, []string{"127.0.0.7"}, settled(t, dns.Name))
			failure.Delay, failure.OnlyA = patience/10, true
			dns.Set(failure)
			require.Equal(t, []string{"127.0.0.7"}, settled(t, dns.Name))
			dns.Set(dnstest.NoSuchName)
			require.Empty(t, settled(t, dns.Name))
		})
	}
}
