package demo

import (
	"context"
	"math"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// What happens around whoever opens the map: Bob comes up the road to them, and then
// somebody new asks to be their friend.
const (
	devPace   = 10   // times as fast as people walk: one sees them move
	bobsPace  = 16   // he is expected
	devOff    = 275  // metres from the first persona to where Bob waits
	devReach  = 2000 // metres; Bob visits nobody who is farther away
	devNextTo = 30   // metres; so near he comes
	devHello  = 150  // metres; when he is so near, Mina asks
	onFoot    = 1.4  // m/s
	visitFor  = 25 * time.Second
	restFor   = 10 * time.Second
)

// extra are people of the story. Whom they are asked by they take for a friend.
var extra = []struct {
	user, name  string
	north, east float64 // metres from the middle of the city
	friend      bool    // of those whom one may be, from the start
}{
	{"mina", "Mina", 230, 60, false}, // asks whom Bob visits
	{"linus", "Linus", -190, -260, false},
	{"urs", "Urs", 26_000, -78_000, true}, // in Zürich, if the city is Vaduz
}

// client is the phone of somebody in the story.
func (t *Town) client(n Server, user string, opt kith.Options) *kith.Client {
	opt.URL, opt.Device = n.SocketURL(), storyDevice
	opt.Token = func(context.Context) (string, error) {
		return t.auth.Issue(presence.PublicID(user), devTTL, time.Now())
	}
	return kith.New(opt)
}

const storyDevice = "story"

// Play lets the story happen until ctx ends.
func (t *Town) Play(ctx context.Context, n Server) {
	var all sync.WaitGroup
	visits := make(chan string, 1)
	all.Go(func() { t.visit(ctx, n, visits) })
	all.Go(func() { t.greet(ctx, n) })
	for i, who := range extra {
		if i > 0 {
			all.Go(func() { t.befriended(ctx, n, who.user, who.north, who.east, nil) })
			continue
		}
		all.Go(func() { t.befriended(ctx, n, who.user, who.north, who.east, visits) })
	}
	all.Wait()
}

// befriended is somebody who stays at a place, asks each of those once who come by asks, and
// says yes to whoever asks them.
func (t *Town) befriended(ctx context.Context, n Server, user string, north, east float64, asks <-chan string) {
	asked := make(chan string, 16)
	c := t.client(n, user, kith.Options{OnNotice: func(n kith.Notice) {
		if n.Op != "requested" {
			return
		}
		select {
		case asked <- n.User:
		default: // it is told again with the next connection
		}
	}})
	lat, lng := sim.Offset(t.city.Lat, t.city.Lng, north, east)
	_, _ = c.Fix(kith.Fix{Lat: lat, Lng: lng}) // it has only numbers
	var running sync.WaitGroup
	running.Go(func() { _ = c.Run(ctx) })
	defer running.Wait()
	still := time.NewTicker(time.Minute)
	defer still.Stop()
	known := map[string]bool{}
	for {
		select {
		case <-ctx.Done():
			return
		case <-still.C:
			c.Still()
		case other := <-asked:
			_ = c.Friend(ctx, "accept", other) // without a connection it is told again
		case other := <-asks:
			if !known[other] {
				known[other] = c.Friend(ctx, "request", other) == nil
			}
		}
	}
}

// visit lets Bob wait along the road, and come to one whom he sees near. While somebody is
// Bob on the map page, or anywhere else, the story has none.
func (t *Town) visit(ctx context.Context, n Server, visits chan<- string) {
	const bob = 1
	start := [2]float64{t.personas[bob].Lat, t.personas[bob].Lng}
	for ctx.Err() == nil {
		if !t.elsewhere(ctx, n, &t.personas[bob]) {
			t.walk(ctx, n, &t.personas[bob], start, visits)
		}
		task.Pause(ctx, 5*time.Second)
	}
}

// elsewhere reports whether a persona has another device than that of the story, or had one
// lately.
func (t *Town) elsewhere(ctx context.Context, n Server, p *Persona) bool {
	var me struct {
		Devices []struct{ Device string }
	}
	if p.call(ctx, n, http.MethodGet, "/v1/me", nil, &me) != nil {
		return false // the node is busy; it is asked again in a second
	}
	return slices.ContainsFunc(me.Devices, func(d struct{ Device string }) bool { return d.Device != storyDevice })
}

// walk is a Bob of the story, until another one comes.
func (t *Town) walk(ctx context.Context, n Server, p *Persona, start [2]float64, visits chan<- string) {
	ctx, leave := context.WithCancel(ctx)
	c := t.client(n, p.User, kith.Options{})
	var running sync.WaitGroup
	running.Go(func() { _ = c.Run(ctx) })
	defer running.Wait()
	defer leave()
	b := walker{at: start, streets: t.streets}
	b.report(c)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for phase, since := waits, time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if t.elsewhere(ctx, n, p) {
			return
		}
		friend, there := t.nearest(c)
		if there && friend.DistanceM < devHello {
			select {
			case visits <- friend.User:
			default: // Mina has not heard of the one before
			}
		}
		switch {
		case phase == waits && there && time.Since(since) > restFor || phase == waits && there && !b.met:
			b.to(friend.Lat, friend.Lng)
			phase = comes
		case phase == comes && !there, phase == visiting && (!there || time.Since(since) > visitFor):
			b.to(start[0], start[1])
			phase = leaves
		case phase == comes && friend.DistanceM > devNextTo && b.step(bobsPace*onFoot):
			b.report(c)
		case phase == comes:
			phase, since, b.met = visiting, time.Now(), true
		case phase == leaves && b.step(bobsPace*onFoot):
			b.report(c)
		case phase == leaves:
			phase, since = waits, time.Now()
		case time.Since(since)%(20*time.Second) < time.Second:
			c.Still()
		}
	}
}

// What Bob does.
const (
	waits = iota
	comes
	visiting
	leaves
)

// nearest is the persona whom a client sees nearest.
func (t *Town) nearest(c *kith.Client) (best kith.Friend, found bool) {
	for f := range c.All() {
		of := func(p Persona) bool { return p.User == f.User }
		if f.DistanceM < devReach && (!found || f.DistanceM < best.DistanceM) && slices.ContainsFunc(t.personas, of) {
			best, found = f, true
		}
	}
	return best, found
}

// walker goes from place to place, on streets where there are any.
type walker struct {
	streets *sim.Streets
	at      [2]float64 // degrees
	way     [][2]float64
	heading float64
	met     bool // has visited somebody
}

func (w *walker) to(lat, lng float64) {
	w.way = nil
	if w.streets != nil {
		w.way = w.streets.Way(w.at[0], w.at[1], lat, lng)
	}
	w.way = append(w.way, [2]float64{lat, lng})
}

// step goes on for some metres; false = there is no way left.
func (w *walker) step(metres float64) bool {
	if len(w.way) == 0 {
		return false
	}
	for len(w.way) > 0 {
		north, east := sim.Between(w.at, w.way[0])
		left := math.Hypot(north, east)
		if left > 0 {
			w.heading = math.Mod(math.Atan2(east, north)*180/math.Pi+360, 360)
		}
		if left > metres {
			w.at[0], w.at[1] = sim.Offset(w.at[0], w.at[1], north*metres/left, east*metres/left)
			break
		}
		metres, w.at, w.way = metres-left, w.way[0], w.way[1:]
	}
	return true
}

func (w *walker) report(c *kith.Client) {
	accuracy, speed, heading := 6.0, onFoot, w.heading
	_, _ = c.Fix(kith.Fix{Lat: w.at[0], Lng: w.at[1], Accuracy: &accuracy, Speed: &speed, Heading: &heading}) // it has only numbers
}

// roadTo is a place so many metres from another, on the way that leads away to the south-east.
func roadTo(streets *sim.Streets, lat, lng, metres float64) (float64, float64) {
	farLat, farLng := sim.Offset(lat, lng, -0.9*metres*2, 0.5*metres*2)
	if streets == nil {
		return sim.Offset(lat, lng, -0.87*metres, 0.49*metres)
	}
	for _, p := range streets.Way(lat, lng, farLat, farLng) {
		if north, east := sim.Between([2]float64{lat, lng}, p); math.Hypot(north, east) >= metres {
			return p[0], p[1]
		}
	}
	return farLat, farLng
}
