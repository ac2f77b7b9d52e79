package rendezvous

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

const placedUsers = 100_000

// namings are how people name servers: names that differ in a digit.
func namings(n int) map[string][]string {
	all := map[string][]string{}
	for i := range n {
		all["numbers"] = append(all["numbers"], fmt.Sprint(i))
		all["ports"] = append(all["ports"], fmt.Sprintf("127.0.0.1:%d/0", 6379+i))
		all["hosts"] = append(all["hosts"], fmt.Sprintf("cache-%d.internal:6379/0", i))
		all["databases"] = append(all["databases"], fmt.Sprintf("cache:6379/%d", i))
	}
	return all
}

// hashed are the hashes of so many users whose names differ in a number.
func hashed(format string) []uint64 {
	hashes := make([]uint64, placedUsers)
	for i := range hashes {
		hashes[i] = Hash(fmt.Sprintf(format, i))
	}
	return hashes
}

func placed(p Table, hashes []uint64) []int {
	at := make([]int, len(hashes))
	for i, h := range hashes {
		at[i] = p.Owner(h)
	}
	return at
}

func TestShards_are_balanced(t *testing.T) {
	for _, format := range []string{"%d", "user-%08d", "%d@example.org"} {
		users := hashed(format)
		for _, n := range []int{1, 2, 3, 5, 16} {
			for kind, names := range namings(n) {
				t.Run(fmt.Sprintf("%d %s %s", n, kind, format), func(t *testing.T) {
					count := make([]int, n)
					for _, at := range placed(New(names), users) {
						count[at]++
					}
					for _, c := range count {
						require.InEpsilon(t, placedUsers/n, c, 0.05)
					}
				})
			}
		}
	}
}

func TestShards_move_only_what_one_had_or_gets(t *testing.T) {
	users := hashed("user-%d")
	for _, n := range []int{2, 3, 8} {
		for kind, names := range namings(n) {
			t.Run(fmt.Sprint(n, kind), func(t *testing.T) {
				before := placed(New(names), users)
				for gone := range n {
					fewer := slices.Delete(slices.Clone(names), gone, gone+1)
					moved := 0
					for i, at := range placed(New(fewer), users) {
						if before[i] == gone {
							moved++
							continue
						}
						if names[before[i]] != fewer[at] { // require takes its time, millions of times
							t.Fatalf("a user of %s, which stays, has moved to %s", names[before[i]], fewer[at])
						}
					}
					require.InEpsilon(t, placedUsers/n, moved, 0.05)
				}
			})
		}
	}
}

func TestShards_agree_whatever_the_order(t *testing.T) {
	for _, names := range namings(5) {
		other := slices.Clone(names)
		slices.Reverse(other)
		p, q := New(names), New(other)
		for i := range 10_000 {
			h := Hash(fmt.Sprint(i))
			require.Equal(t, names[p.Owner(h)], other[q.Owner(h)])
		}
	}
}

// Nodes of different versions must agree: what a stage has placed stays there.
func TestShards_stay_as_they_are(t *testing.T) {
	p := New([]string{"a:6379/0", "b:6379/0", "c:6379/0"})
	var at []int
	for _, id := range []string{"ann", "bo", "cy", "dee", "eve", "flo", "gus", "hal"} {
		at = append(at, p.Owner(Hash(id)))
	}
	require.Equal(t, []int{2, 2, 1, 0, 2, 2, 2, 1}, at)
}

func TestLanes_get_the_same_share(t *testing.T) {
	p := New([]string{"a:6379/0", "b:6379/0"})
	var count [2][2]int
	for i := range placedUsers {
		h := Hash(fmt.Sprint(i))
		count[p.Owner(h)][h%2]++
	}
	for _, shard := range count {
		for _, n := range shard {
			require.InEpsilon(t, placedUsers/4, n, 0.05)
		}
	}
}
