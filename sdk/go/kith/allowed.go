package kith

// Allowed is what the user allows others to see. Each Share is the result of all the user's own rules, and its
// Until is the next change of the mode. Other people's settings, presence and distance do not count.
// It must not be modified.
type Allowed struct {
	Friends Share // of each friend who is not among Exceptions
	// Exceptions has, by user, the friends who get something else, and the matches who get anything now or later.
	Exceptions map[string]Exception
	Rooms      map[string]Share // by room
	Links      map[string]Share // by the id of the follow link
	Position   PositionStatus
}

// Exception is what one friend is allowed.
type Exception struct {
	Share
	Match bool `json:"match"`
}

// PositionStatus says whether those who are allowed a position get one.
type PositionStatus struct {
	// State is none, stale, withheld or current. A withheld position is fresh, but somebody gets less of it
	// than they are allowed, usually until the next report.
	State      string `json:"state"`
	Device     string `json:"device"`      // the leading device
	ThisDevice bool   `json:"this_device"` // it is this Client's
}

// For returns what a friend is allowed. It does not check that they are friends.
func (a *Allowed) For(user string) Share {
	if e, ok := a.Exceptions[user]; ok {
		return e.Share
	}
	return a.Friends
}

// Allowed returns the last value of Options.OnAllowed, which must be set. It is nil until the current
// connection has told it.
func (c *Client) Allowed() *Allowed {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.allowed
}

type allowedFrame struct {
	More       bool           `json:"more"`
	Friends    Share          `json:"friends"`
	Exceptions []allowedEntry `json:"exceptions"`
	Rooms      []allowedEntry `json:"rooms"`
	Links      []allowedEntry `json:"links"`
	Position   PositionStatus `json:"position"`
}

type allowedEntry struct {
	Exception
	User string `json:"user"`
	Room string `json:"room"`
	Link string `json:"link"`
}

func (s *socket) onAllowed(m allowedFrame) {
	if s.exceptions = append(s.exceptions, m.Exceptions...); m.More {
		return
	}
	a := &Allowed{Friends: m.Friends, Exceptions: map[string]Exception{}, Rooms: map[string]Share{}, Links: map[string]Share{}, Position: m.Position}
	c := s.client
	c.mu.Lock()
	for _, e := range s.exceptions {
		a.Exceptions[e.User] = e.Exception
		c.noteEnd(&e.Share)
	}
	for _, e := range m.Rooms {
		a.Rooms[e.Room] = e.Share
		c.noteEnd(&e.Share)
	}
	for _, e := range m.Links {
		a.Links[e.Link] = e.Share
		c.noteEnd(&e.Share)
	}
	c.noteEnd(&a.Friends)
	c.allowed, s.exceptions = a, nil
	c.mu.Unlock()
	invoke(c.opt.OnAllowed, a)
}

// forgetAllowed follows the end of a connection, after which changes would go unnoticed.
func (c *Client) forgetAllowed() {
	c.mu.Lock()
	known := c.allowed != nil
	c.allowed = nil
	c.mu.Unlock()
	if known {
		invoke(c.opt.OnAllowed, nil)
	}
}
