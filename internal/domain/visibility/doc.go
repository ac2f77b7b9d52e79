// Package visibility decides who may see a user's position, and how precisely.
//
// Invariants:
//
//	Y1  The least revealing of the user's shares applies.
//	Y2  A suspension, a block or the lack of a friendship overrides every share.
//	Y3  With mutual sharing, a viewer who hides from the user sees nothing. A viewer who
//	    shares only an area loses nothing.
//	Y4  A position is never shown more precisely than was allowed when it was taken.
//	Y5  An Audience depends only on the user's own rules, so it reveals nobody else's choice.
//
// The user's actor keeps these rules in a packed form, which a property test compares with Pair.
package visibility
