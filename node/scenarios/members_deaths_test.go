package scenarios

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// lose ends the machines of the last nodes at once, and returns when all others have declared them dead.
func (c *operated) lose(count int) time.Duration {
	c.t.Helper()
	running := c.Running()
	survivors, victims := running[:len(running)-count], running[len(running)-count:]
	c.Isolate(victims...)
	began := time.Now()
	var kills sync.WaitGroup
	for _, i := range victims {
		kills.Go(c.Node(i).Kill)
	}
	defer func() {
		kills.Wait()
		for _, i := range victims {
			c.Kill(i)
		}
	}()
	time.Sleep(6 * time.Second) // no death is declared sooner
	synctest.Wait()
	for _, i := range survivors {
		for !c.sees(i, len(survivors)) {
			require.Less(c.t, time.Since(began), 2*time.Minute)
			time.Sleep(250 * time.Millisecond)
		}
	}
	c.t.Logf("RESULT %d of %d declared dead after %v", count, len(running), time.Since(began))
	return time.Since(began)
}

func TestSoakOnly_Deaths_NineOfTwelve(t *testing.T) {
	t.Parallel()
	operate(t, 12, func(t *testing.T, c *operated) {
		require.LessOrEqual(t, c.lose(9), 14*time.Second)
	})
}

func TestSoakOnly_Deaths_AThirdWithinTwiceTheTimeOfOne(t *testing.T) {
	for _, nodes := range []int{12, 40} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			operate(t, nodes+1, func(t *testing.T, c *operated) {
				single := c.lose(1)
				time.Sleep(10 * time.Second)
				require.LessOrEqual(t, c.lose(nodes/3), 2*single)
			})
		})
	}
}

func TestDeaths_ANodeWithoutRedisOutlivesAnothersDeath(t *testing.T) {
	t.Parallel()
	operate(t, 3, func(t *testing.T, c *operated) {
		c.StopRedis(1)
		time.Sleep(15 * time.Second)
		c.lose(1)
		for range 6 {
			time.Sleep(time.Second)
			require.True(t, c.sees(0, 2))
		}
	})
}

func TestDeaths_FrozenNodesAreFoundTogetherAndReturn(t *testing.T) {
	t.Parallel()
	operate(t, 6, func(t *testing.T, c *operated) {
		c.Isolate(2, 3, 4, 5)
		time.Sleep(14 * time.Second)
		require.True(t, c.sees(0, 2))
		c.Heal()
		c.Await()
	})
}
