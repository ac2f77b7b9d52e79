// Package sosnotice has the message by which stored SOS calls pass through their viewer's actor.
package sosnotice
