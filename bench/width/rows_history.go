package main

// appKey sets {key} to the key of the hub's tracking app, which is its only device.
var appKey = action("", func(c *call) {
	if c.shared["key"] == "" {
		addDevice.run(c)
		c.shared["key"] = c.values["key"]
	}
})

func fromApp(id string, s step) row {
	return growing(appKey, timed(s.reachesAll(moved, aboutMe))).with(hubOffline).ofApp(id)
}

const ownTracks = `{"_type":"location","lat":{lat},"lon":{lng},"tst":{second},"acc":5,"vel":18,"tid":"me"}`

var appRows = group{needs: []*part{places}, oneHub: true, rows: []row{
	fromApp("osmand", holder("", "GET /in/{key}?lat={lat}&lon={lng}&timestamp={second}000&hdop=5&speed=5")),
	fromApp("gpslogger", holder("", "GET /in/{key}?lat={lat}&lon={lng}&time={time}&acc=5&spd=5&batt=80")),
	fromApp("traccar", holder("", "POST /in/{key}", "id=1&lat={lat}&lon={lng}&timestamp={second}&accuracy=5&speed=10")),
	fromApp("traccar", holder("", "POST /in/{key}",
		`{"device_id":"1","location":{"timestamp":"{time}","coords":{"latitude":{lat},"longitude":{lng},"accuracy":5,"speed":5}}}`)).named("traccar 9"),
	fromApp("overland", holder("", "POST /in/{key}", `{"locations":[{"type":"Feature","geometry":{"type":"Point","coordinates":[{lng},{lat}]},`,
		`"properties":{"timestamp":"{time}","horizontal_accuracy":5,"speed":5}}]}`).has(`"ok"`)),
	fromApp("owntracks", holder("{key}", "POST /owntracks", ownTracks).lists(`"_type":"location"`, size.crowd)),
}}

const aFix = `"seq":`

var (
	myHistory = user("GET /v1/history?from=2020-01-01&to=2100-01-01&limit=1000").pages("next")
	noHistory = myHistory.lacks(`"watch"`)
)

var historyRows = group{needs: []*part{history}, rows: []row{
	growing(timed(myHistory.lists(aFix, size.history))).named("all pages"),
	flat(timed(user("GET /v1/history?from=2020-01-01&limit=100").has(aFix))).named("one page"),
	growing(timed(user("GET /v1/history?from=2020-01-01&format=gpx").lists("<trkpt", size.history))).named("GPX"),
	growing(timed(backend("GET /v1/users/{me}/history?from=2020-01-01&limit=1000").pages("next").lists(aFix, size.history))).named("all pages"),
	growing(timed(backend("GET /v1/histories?from=2020-01-01").pages("next").lists(aUser, size.users))).named("all pages"),
	growing(timed(kith("export history", "-").has("PAR1"))),
	growing(timed(kith("export history", "- --user={me}").has("PAR1"))).named("one user"),
	growing(timed(user("DELETE /v1/history?from=2020-01-01&to=2100-01-01")), noHistory).spendingHub(),
	growing(timed(backend("DELETE /v1/users/{me}/history?device=watch")), noHistory).spendingHub(),
}}
