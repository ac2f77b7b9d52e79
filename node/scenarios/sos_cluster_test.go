package scenarios

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

// annsHome is the node of her phone's socket. Her friends and her HTTP calls are on node 0.
const annsHome = 2

func inClusterEmergency(t *testing.T, name string, test func(e *emergency, phone *rawClient), changes ...func(*config.Config)) {
	t.Run(name, func(t *testing.T) {
		onNodes(t, 3, func(t *testing.T, tw *town) {
			e := newEmergency(tw, changes...)
			phone := e.as("ann", annsHome).connect("phone")
			e.send(phone, e.fix(0))
			require.Equal(t, annsHome, e.homeOf("ann"))
			test(e, phone)
		})
	})
}

func TestSOS_HasItsPositionWithoutTheHome(t *testing.T) {
	t.Parallel()
	after := func(fault func(*emergency)) func(*emergency, *rawClient) {
		return func(e *emergency, phone *rawClient) {
			e.drive(phone, 600, 3000)
			e.ben.sees("ann", 3000)
			fault(e)
			e.wait(2 * time.Second)
			e.pressOverHTTP("phone")
			e.showsOnly(3000)
			e.heal()
			e.wait(15 * time.Second)
			e.showsOnly(3000)
		}
	}
	kill := func(e *emergency) { e.kill(annsHome) }
	inClusterEmergency(t, "killed", after(kill))
	inClusterEmergency(t, "killed without history", after(kill), func(c *config.Config) { c.History.Enabled = new(false) })
	inClusterEmergency(t, "killed while Redis is down", after(func(e *emergency) { e.cluster.StopRedis(); kill(e) }))
	inClusterEmergency(t, "lost with its machine", after(func(e *emergency) { e.cluster.Partition(annsHome); kill(e) }))
	inClusterEmergency(t, "draining", after(func(e *emergency) { e.beginDrain(annsHome) }))
	inClusterEmergency(t, "behind a cut link", after(func(e *emergency) { e.cluster.CutLink(0, annsHome) }))
}

func TestSOS_AnUnreachableHomeFollowsIt(t *testing.T) {
	t.Parallel()
	inClusterEmergency(t, "to the sending device", func(e *emergency, phone *rawClient) {
		e.drive(phone, 600, 3000)
		e.cluster.CutLink(0, annsHome)
		e.pressOverHTTP("browser")
		e.as("ann", 1).ok(http.MethodPost, "/v1/fixes", msg{"device": "browser", "fixes": []msg{e.fix(0)}})
		e.wait(2 * time.Second)
		e.shows(0)
	})
	inClusterEmergency(t, "from the area of a stray coarse fix", func(e *emergency, phone *rawClient) {
		app := e.app("ann", "phone")
		e.afterTick()
		e.cluster.CutLink(0, annsHome)
		e.pressInApp(app, 6000, 1500)
		e.shows(6000)
		e.heal()
		coarse := e.fix(0)
		coarse["acc"] = 1500
		e.send(phone, coarse)
		e.afterTick()
		e.wait(time.Second)
		e.shows(0)
	})
}

func TestSOS_HealsAlthoughThePhoneStaysSilent(t *testing.T) {
	t.Parallel()
	inClusterEmergency(t, "after its home has died while Redis is down", func(e *emergency, phone *rawClient) {
		e.press(phone)
		e.drive(phone, 600, 3000)
		e.send(phone, e.fix(3100)) // within 10 s of the last position
		e.cluster.StopRedis()
		e.kill(annsHome)
		e.wait(15 * time.Second)
		e.shows(3100)
	})
	inClusterEmergency(t, "after the database was down", func(e *emergency, phone *rawClient) {
		e.press(phone)
		e.cluster.StopDatabase()
		e.drive(phone, 600, 3000)
		phone.hangUp()
		e.wait(time.Minute)
		e.heal()
		e.wait(15 * time.Second)
		e.shows(3000)
	})
	inClusterEmergency(t, "after its home has died while the database was down", func(e *emergency, phone *rawClient) {
		e.press(phone)
		e.drive(phone, 600, 3000)
		e.cluster.StopDatabase()
		e.kill(annsHome)
		e.wait(2 * time.Minute)
		e.cluster.Heal()
		e.wait(15 * time.Second)
		e.shows(3000)
	})
}

func TestSOS_ArrivingLateIsNotBehindTheDot(t *testing.T) {
	t.Parallel()
	late := func(north float64, prepare func(*emergency)) func(*emergency, *rawClient) {
		return func(e *emergency, phone *rawClient) {
			prepare(e)
			e.cluster.RefuseLink(0, annsHome) // ben's node is not asked to read the log
			require.Equal(e.t, "ok", phone.request(msg{"type": "sos", "on": true})["type"])
			synctest.Wait()
			e.cluster.Heal()
			e.cluster.StopDatabase() // before ben's node has read of the SOS
			e.drive(phone, 600, north)
			e.heal()
			e.wait(15 * time.Second)
			for _, call := range e.calls(e.ben) {
				require.InDelta(e.t, north, metresNorth(call.Lat), 2)
			}
			for _, call := range e.calls(e.cy) {
				require.EqualValues(e.t, "area", call.Precision)
				require.InDelta(e.t, cellNorth(metresNorth(call.Lat)), metresNorth(call.Lat), 2)
			}
		}
	}
	inClusterEmergency(t, "of a near friend", late(1200, func(*emergency) {}))
	inClusterEmergency(t, "of a far friend", late(1200, func(e *emergency) {
		require.Equal(e.t, "ok", e.ben.request(msg{"type": "radius", "radius_m": 100})["type"])
		require.Equal(e.t, "ok", e.ben.request(msg{"type": "far", "on": true})["type"])
		e.wait(2 * time.Second)
	}))
}

// The later of two sessions survives a partition, although the earlier one has had the last fix.
func TestSOS_HasTheLastFixOfASupersededSession(t *testing.T) {
	t.Parallel()
	inClusterEmergency(t, "after a partition", func(e *emergency, phone *rawClient) {
		e.cluster.Isolate(annsHome)
		e.wait(30 * time.Second)
		e.as("ann", 0).ok(http.MethodPost, "/v1/fixes", msg{"device": "phone", "fixes": []msg{e.fix(100)}})
		e.wait(10 * time.Second)
		e.send(phone, e.fix(400))
		e.heal()
		e.wait(2 * time.Minute)
		e.ben.sees("ann", 400)
		e.press(e.as("ann", 0).connect("phone"))
		e.wait(15 * time.Second)
		e.shows(400)
	})
}

func TestSOS_DoesNotWaitForAnotherNodesPoll(t *testing.T) {
	t.Parallel()
	inClusterEmergency(t, "its start, a position and its end", func(e *emergency, phone *rawClient) {
		arrivesAtOnce := func(what string, frame func() msg, is func(msg) bool) {
			e.wait(20 * time.Second)
			time.Sleep(task.UntilTick(task.Grid) + time.Millisecond) // every node has just polled
			began := time.Now()
			phone.send(frame())
			e.ben.await("sos", is)
			assert.Less(e.t, time.Since(began), task.Grid/4, what)
		}
		turn := func(on bool) func() msg {
			return func() msg { return msg{"type": "sos", "id": "1", "on": on} }
		}
		arrivesAtOnce("the start", turn(true), func(m msg) bool { return m["on"] == true })
		arrivesAtOnce("a position", func() msg { return e.fix(300) }, func(m msg) bool { return metresNorth(m["lat"].(float64)) > 200 })
		arrivesAtOnce("the end", turn(false), func(m msg) bool { return m["on"] != true })
	})
}
