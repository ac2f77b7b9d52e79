// Package appregion adds to a model.Region which of the user's places a tracking app has entered
// or left. The result passes from the gateway to the user's actor on the same node, and is not stored.
//
// A place is identified by its rank in the order of the user's place ids. The rank can be wrong while
// a place is being created or deleted, so the actor also compares the fix with an entered place.
package appregion
