package kith

// The frames, as docs/asyncapi.yaml has them. They are spelt here on their own, and not
// taken from the server's code, so that the two check each other.

// Fix is one position report. Fields that are nil are not sent.
type Fix struct {
	Lat      float64  `json:"lat"` // degrees
	Lng      float64  `json:"lng"`
	Seq      uint64   `json:"seq"` // set by the Client
	TS       int64    `json:"ts"`  // unix milliseconds by the device's clock or a satellite's; 0 = now
	Accuracy *float64 `json:"acc,omitempty"`
	Altitude *float64 `json:"alt,omitempty"`
	Speed    *float64 `json:"speed,omitempty"`
	Heading  *float64 `json:"heading,omitempty"`
	Battery  *float64 `json:"battery,omitempty"`
	Mock     bool     `json:"mock,omitempty"`
}

// Friend is one friend who is near.
type Friend struct {
	User      string   `json:"user"`
	Lat       float64  `json:"lat"`
	Lng       float64  `json:"lng"`
	TS        int64    `json:"ts"`
	Accuracy  *float64 `json:"acc"`
	DistanceM float64  `json:"distance_m"`
	Bearing   float64  `json:"bearing_deg"`
	Speed     *float64 `json:"speed"`
	Heading   *float64 `json:"heading"`
	Battery   *float64 `json:"battery"`
	State     string   `json:"state"`     // live, idle; in a FarFriend also offline
	Precision string   `json:"precision"` // exact, area
	Entered   bool     `json:"entered"`   // true only on the transition
}

// Gone is one friend who has left the view.
type Gone struct {
	User   string `json:"user"`
	Reason string `json:"reason"` // away, stale, offline, hidden, unfriended
}

// Friends is a change of the view.
type Friends struct {
	V    uint64   `json:"v"`
	Full bool     `json:"full"`
	Near []Friend `json:"near"`
	Gone []Gone   `json:"gone"`
}

// Connected is the server's answer to a connect.
type Connected struct {
	User    string `json:"user"`
	Node    string `json:"node"`
	Session uint64 `json:"session"`
	Now     int64  `json:"now"`
	Share   Share  `json:"share"` // with everyone
	Room    string `json:"room"`  // of a guest
	Token   string `json:"token"` // of a guest, who comes back with it
	Config  struct {
		RadiusM       float64 `json:"radius_m"`
		ExitRadiusM   float64 `json:"exit_radius_m"`
		FixS          float64 `json:"fix_s"`
		StaleS        float64 `json:"stale_s"`
		PingS         float64 `json:"ping_s"`
		MaxFrameBytes int     `json:"max_frame_bytes"`
		Strangers     bool    `json:"strangers"` // whether users can meet strangers here
	} `json:"config"`
	Far bool `json:"-"` // whether the server shows friends at any distance
}

// Share is how a user shares, with everyone or with one friend.
type Share struct {
	Mode  string `json:"mode"`  // exact, area, none
	Until int64  `json:"until"` // unix milliseconds; 0 = it does not end
	Then  string `json:"then"`  // the mode from then on; of none without an end, what was shared before it, "" = exact
}

// Me is what has changed of the user's own settings and people, whichever device, or
// operator, has changed it. GET /v1/me has the whole.
type Me struct {
	Share    *Share   `json:"share"` // with everyone; nil = has not changed
	Friends  []Person `json:"friends"`
	Requests []Person `json:"requests"` // who asked the user and has no answer
	Asked    []Person `json:"asked"`    // whom the user asked and who has not answered
	Blocked  []Person `json:"blocked"`

	Greetings []string `json:"greetings"` // the ids of those that were added, changed or removed; see ListGreetings
}

// Person is a changed row of one of the user's lists.
type Person struct {
	User    string `json:"user"`
	Removed bool   `json:"removed"` // no longer in the list
	Share   *Share `json:"share"`   // with a friend; else nil
	Match   bool   `json:"match"`   // of a new friend: the friendship follows a greeting
}

// ServerError is an `error` frame.
type ServerError struct {
	Code      string  `json:"code"`
	Message   string  `json:"message"`
	Field     string  `json:"field"`
	ID        string  `json:"id"`
	Seq       *uint64 `json:"seq"`
	Temporary bool    `json:"temporary"`
	Room      string  `json:"room"` // a room of the user's that is full; its state arrives when a seat is free
}

func (e *ServerError) Error() string { return "server error " + e.Code + ": " + e.Message }

// Notice is a `request` or `friend` frame.
type Notice struct {
	User string `json:"user"`
	Op   string `json:"op"` // requested, accepted, removed
	// Stranger: who requests has met the user as a stranger.
	Stranger bool   `json:"stranger"`
	Name     string `json:"name"` // of a stranger: the alias
	Text     string `json:"text"` // of a stranger: the greeting
}

// Ack says that every fix of this device up to and including Seq is kept, or was
// refused with an error.
type Ack struct {
	Seq   uint64  `json:"seq"`
	NextS float64 `json:"next_s"` // seconds; when the server would like the next fix, 0 = it does not say
}

type drain struct {
	RetryAfterMS int64 `json:"retry_after_ms"`
}
