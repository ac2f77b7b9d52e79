package sqlstore

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
)

// echoBackend answers each query with its argument. Each batch waits for a token on proceed.
type echoBackend struct {
	Backend
	sizes   chan int
	proceed chan struct{}
}

type echoRow int

func (r echoRow) Scan(dest ...any) error {
	*dest[0].(*int) = int(r)
	return nil
}

func (b echoBackend) ReadBatch(ctx context.Context, all []Query) error {
	b.sizes <- len(all)
	for _, q := range all {
		_ = q.Each(echoRow(q.Args[0].(int)))
	}
	select {
	case <-b.proceed:
		return nil
	case <-ctx.Done():
		return cancelled(ctx)
	}
}

type echoed struct {
	rows []int
	err  error
}

// newEcho returns a backend, and a function that starts a lookup and waits until it blocks.
func newEcho() (echoBackend, func(context.Context, int) chan echoed) {
	b := echoBackend{sizes: make(chan int, 10), proceed: make(chan struct{})}
	db := New(b, Dialect{})
	return b, func(ctx context.Context, n int) chan echoed {
		result := make(chan echoed, 1)
		go func() {
			rows, err := lookUp(ctx, db, func(n *int) []any { return []any{n} }, "", n)
			result <- echoed{rows, err}
		}()
		synctest.Wait()
		return result
	}
}

func TestLookups_ThoseThatArriveMeanwhileShareTheNextBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, start := newEcho()
		var results []chan echoed
		for n := range 1 + maxLookups + 2 {
			results = append(results, start(t.Context(), n))
		}
		close(b.proceed)
		for n, result := range results {
			require.Equal(t, echoed{rows: []int{n}}, <-result)
		}
		require.ElementsMatch(t, []int{1, maxLookups, 2}, []int{<-b.sizes, <-b.sizes, <-b.sizes})
	})
}

func TestLookups_CallersDoNotShareTheirFate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, start := newEcho()
		hanging := start(t.Context(), 0)
		leaving, leave := context.WithCancel(t.Context())
		hurried, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		sender, impatient, patient := start(leaving, 1), start(hurried, 2), start(t.Context(), 3)
		require.Equal(t, []int{1, 3}, []int{<-b.sizes, <-b.sizes}, "a batch that hangs does not hold up the next")
		require.ErrorIs(t, (<-impatient).err, store.ErrUnavailable)
		leave()
		require.ErrorIs(t, (<-sender).err, context.Canceled)
		require.Equal(t, 1, <-b.sizes, "the last caller repeats its query")
		close(b.proceed)
		require.Equal(t, echoed{rows: []int{3}}, <-patient)
		require.NoError(t, (<-hanging).err)
	})
}

func TestMergeKeepsTheOrderOfEachCall(t *testing.T) {
	query := func(text string) Query { return Query{Text: text, Args: []any{int64(1)}} }
	merged := merge([][]Query{{query("short login"), query("places")}, {query("long login"), query("places"), query("fences")}})
	require.Len(t, merged, 4)
	for i, text := range []string{"short login", "long login", "places", "fences"} {
		require.Contains(t, merged[i].Text, text)
	}
}
