package model

// Greeting is all that a user knows of a stranger who has greeted them.
// Until the two are friends, it replaces the stranger's Card.
type Greeting struct {
	Name string // the sender's alias; "" = none
	Text string
}
