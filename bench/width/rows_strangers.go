package main

import "time"

var (
	optIn        = user("PUT /v1/me/strangers", `{"for_s":7200,"pool":"`+pool+`","name":"Kim","linger":true}`).has(`"until"`)
	strangerList = user("GET /v1/strangers")
	pickStranger = strangerList.saves("stranger", field("id"))

	myGreetings  = user("GET /v1/me/greetings")
	pickGreeting = myGreetings.saves("greeting", field("id"))
	myBlocks     = user("GET /v1/me/strangers/blocks")
	block        = user("POST /v1/strangers/{stranger}/block", `{}`)

	openReports = backend("GET /v1/reports")
	fileReport  = user("POST /v1/strangers/{stranger}/report", `{"reason":"{id}"}`)
	findReport  = openReports.saves("report", `"id":"([^"]+)"[^}]*?"reason":"{id}"`)
)

// rested waits until the hub's rate limit allows a full burst. Otherwise only the large world would
// pause between pages, and a request costs about twice as much after a pause.
var rested = action("", func(c *call) {
	l := c.limiter(c.expand("{me}"))
	time.Sleep(time.Duration((float64(l.Burst()) - l.Tokens()) / float64(l.Limit()) * float64(time.Second)))
})

// A user can lift five blocks a day, and greet or report twenty people. An opt-out ends the hub's
// listing until the next tick, so those rows have hubs of their own.
var strangerRows = group{needs: []*part{strangers, greetings, reports}, rows: []row{
	// The first call of a tick has to rank everybody in the cell.
	growing(timed(strangerList.has(`"id":"s~`))).named("one page"),
	growing(rested, timed(strangerList.pages("more").lists(`"id":"s~`, size.strangers))).named("all pages"),
	flat(timed(optIn)),
	flat(timed(message("strangers", `"type":"strangers","on":true,"for_s":7200,"pool":"`+pool+`"`).has(`"until"`))),
	growing(rested, timed(myGreetings.pages("next").lists(`"Hello"`, size.greetings))).named("all pages"),
	flat(pickGreeting, timed(user("POST /v1/me/greetings/{greeting}/reply", `{"text":"{id}"}`)), myGreetings.has("{id}")),
	flat(pickStranger, timed(user("POST /v1/strangers/{stranger}/greet", `{"text":"{id}"}`)), myGreetings.has("{id}")),
	flat(pickStranger, timed(message("friendGreet", `"type":"friend","op":"request","stranger":"{stranger}","text":"{id}"`)), myGreetings.has("{id}")),
	flat(pickGreeting, timed(user("DELETE /v1/me/greetings/{greeting}")), myGreetings.lacks("{greeting}")),
	flat(pickStranger, timed(block), strangerList.lacks("{stranger}")),
	flat(pickStranger, block, timed(myBlocks.has(`"id"`))).times(3),
	flat(pickStranger, block, myBlocks.saves("block", field("id")), timed(user("DELETE /v1/me/strangers/blocks/{block}")), myBlocks.lacks("{block}")).times(5),
	flat(pickStranger, timed(fileReport), openReports.has("{id}")),
	growing(timed(openReports.pages("next").lists(`"reason"`, size.reports))).named("all pages"),
	growing(timed(kith("reports list", "--json").lists(`"reason"`, size.reports))),
	flat(pickStranger, fileReport, findReport, timed(backend("DELETE /v1/reports/{report}")), openReports.lacks("{id}")),
	flat(pickStranger, fileReport, timed(backend("DELETE /v1/reports?by={me}")), openReports.lacks("{id}")),
	flat(pickStranger, fileReport, findReport, timed(kith("reports close", "{report}")), openReports.lacks("{id}")),
	flat(timed(user("DELETE /v1/me/strangers?end_matches=true")), strangerList.has(`"status":"off"`)).spendingHub(),
}}
