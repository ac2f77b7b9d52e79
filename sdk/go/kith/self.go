package kith

// Self is the user's own position as the server has it, whichever device reported it.
type Self struct {
	Lat        float64  `json:"lat"`
	Lng        float64  `json:"lng"`
	TS         int64    `json:"ts"`
	Accuracy   *float64 `json:"acc"`
	Speed      *float64 `json:"speed"`
	Heading    *float64 `json:"heading"`
	Battery    *float64 `json:"battery"`
	State      string   `json:"state"`       // live, idle
	Device     string   `json:"device"`      // the leading device
	ThisDevice bool     `json:"this_device"` // it is this Client's
	Mock       bool     `json:"mock"`
	Until      int64    `json:"until"` // Unix milliseconds at which it becomes stale without another report
}

type selfFrame struct {
	Position *Self `json:"position"`
}
