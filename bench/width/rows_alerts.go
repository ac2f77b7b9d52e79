package main

import (
	"fmt"
	"time"
)

var (
	myPlaces  = user("GET /v1/me/places")
	addPlace  = backend("PUT /v1/users/{me}/places/{id}", place)
	dropPlace = backend("DELETE /v1/users/{me}/places/{id}")

	offer       = user("PUT /v1/me/places/{id}/offers/{friend}")
	itsPlaces   = myPlaces.by("{friend}")
	offeredToMe = action("", func(c *call) {
		backend("PUT /v1/users/{friend}/places/{id}", place).run(c)
		user("PUT /v1/me/places/{id}/offers/{me}").by("{friend}").run(c)
		myPlaces.saves("offer", `"offers":\[\{[^}]*?"id":"([^"]+)"`).run(c)
	})

	subscribe   = user("PUT /v1/me/push", `{"ntfy":"{sink}/{id}"}`).saves("subscription", field("id"))
	unsubscribe = user("DELETE /v1/me/push/{subscription}")
	myAlerts    = user("GET /v1/me/alerts")

	addHome = awayFromHome("{me}")
	arrive  = move.reachesAll(`"type":"place"`, aboutMe, "arrived")
)

// delivers waits until the webhook or the push service has received so many further requests.
func delivers(s step, requests func(size) int) step {
	do := s.do
	s.do = func(c *call, s step) string {
		want := c.delivered.Load() + int64(requests(c.size))
		answer := do(c, s)
		for c.delivered.Load() < want {
			require(c.ctx.Err() == nil, "%d deliveries are missing: %w", want-c.delivered.Load(), c.ctx.Err())
			time.Sleep(time.Millisecond)
		}
		return answer
	}
	return s
}

func one(size) int { return 1 }

var alertRows = group{needs: []*part{places}, rows: []row{
	growing(timed(startSOS), endSOS).times(3).named("start"),
	growing(startSOS, timed(endSOS)).times(3).named("end"),
	growing(timed(user("POST /v1/me/sos", `{"on":true,"device":"phone"}`).reachesAll(`"type":"sos"`, aboutMe, `"on":true`)), endSOS).times(3),
	flat(startSOS, timed(user("PUT /v1/me/sos/seen/{me}").by("{friend}").reaches("{me}", "{friend}", "seen")), endSOS).times(3),
	growing(timed(myPlaces.lists(`"radius_m"`, size.places))),
	flat(timed(user("PUT /v1/me/places/{id}", place).has("{id}")), dropPlace),
	flat(addPlace, timed(user("DELETE /v1/me/places/{id}")), myPlaces.lacks("{id}")),
	growing(timed(backend("GET /v1/users/{me}/places").lists(`"radius_m"`, size.places))),
	flat(timed(addPlace.has("{id}")), dropPlace),
	flat(addPlace, timed(dropPlace), myPlaces.lacks("{id}")),
	flat(addPlace, timed(offer), itsPlaces.has(`"{me}"`), dropPlace),
	flat(addPlace, offer, timed(user("DELETE /v1/me/places/{id}/offers/{friend}")), itsPlaces.lacks(`"{me}"`), dropPlace),
	flat(offeredToMe, timed(user("POST /v1/me/offers/{offer}/accept").saves("accepted", field("id"))), backend("DELETE /v1/users/{me}/places/{accepted}")),
	flat(offeredToMe, timed(user("DELETE /v1/me/offers/{offer}")), myPlaces.lacks("{offer}")),
	growing(addHome, timed(arrive), dropPlace).times(3).named("arrival"),
	flat(addHome, arrive, timed(user("GET /v1/me/arrivals").pages("next").has("{id}")), dropPlace).times(3),
	growing(awayFromHome("{friend}"), friendArrives, timed(user("GET /v1/visits").has(`"user":"{friend}"`))).times(3),
	flat(timed(subscribe), unsubscribe),
	flat(subscribe, timed(user("GET /v1/me/push").has("{subscription}")), unsubscribe),
	flat(subscribe, timed(unsubscribe), user("GET /v1/me/push").lacks("{subscription}")),
	flat(subscribe, timed(delivers(user("POST /v1/me/push/test"), one)), unsubscribe).times(3),
	flat(timed(user("PUT /v1/me/alerts/{friend}", `{"near":true}`)), myAlerts.has(`"{friend}"`), user("PUT /v1/me/alerts/{friend}", `{}`)),
	growing(timed(allAlerts), myAlerts.lists(`"near":true`, size.friends)).spendingHub(),
	growing(allAlerts, timed(myAlerts.lists(aUser, size.friends))).spendingHub(),
}}

var (
	allAlerts     = user("PUT /v1/me/alerts", `{"near":true}`)
	friendArrives = movesOf("{friend}").reaches("{me}", `"type":"place"`, `"user":"{friend}"`, "arrived")
)

// awayFromHome gives a user the place {id} at home, and moves the user out of it. The next fix is an arrival.
func awayFromHome(who string) step {
	return action("", func(c *call) {
		name := c.expand(who)
		user("PUT /v1/me", `{"share_arrivals":true}`).by(name).run(c)
		backend("PUT /v1/users/"+name+"/places/{id}", homeSpot).run(c)
		for _, lat := range []string{"47.155", "47.156"} {
			report("fix", fmt.Sprintf(`"type":"fix","seq":%d,"lat":%s,"lng":{lng},"acc":5`, c.nextSeq(name, 1), lat)).by(name).run(c)
		}
	})
}
