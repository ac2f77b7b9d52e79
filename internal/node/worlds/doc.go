// Package worlds has the simulations that run the Cores on a real store: alerts, last known
// positions and rooms. Each runs on one goroutine, in the simulated time of worldtest.World.
package worlds
