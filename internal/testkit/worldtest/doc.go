// Package worldtest adds the location server to an actorstest.World, for tests of its actors.
package worldtest
