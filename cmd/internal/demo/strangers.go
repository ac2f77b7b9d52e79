package demo

import (
	"encoding/json"
	"hash/crc32"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

type card struct {
	Text string   `json:"text"`
	Tags []string `json:"tags"`
}

var (
	aliasTraits  = []string{"Amber", "Brisk", "Calm", "Early", "Jolly", "Lucky", "Misty", "Nimble", "Quiet", "Rusty", "Sunny", "Swift", "Wild"}
	aliasAnimals = []string{"Badger", "Chamois", "Crane", "Deer", "Falcon", "Finch", "Fox", "Hare", "Heron", "Ibex", "Lynx", "Marmot", "Otter", "Owl", "Robin", "Trout", "Wren"}
	cards        = []card{
		{"New in town. Where is the best coffee?", []string{"coffee", "new here"}},
		{"Looking for a running partner, 5 km before work.", []string{"running", "mornings"}},
		{"Anyone for chess in the park?", []string{"chess"}},
		{"I have a drill and a ladder to lend.", []string{"neighbours", "tools"}},
		{"Learning German, happy to help with Spanish.", []string{"languages", "coffee"}},
		{"Walking a friendly beagle most evenings.", []string{"dogs", "walks"}},
		{"Our band needs a drummer.", []string{"music"}},
		{"Up the mountain on Saturday, two seats free.", []string{"hiking", "car share"}},
		{"Too many tomatoes. Come and take some.", []string{"gardening", "neighbours"}},
		{"Board games on Thursdays, beginners welcome.", []string{"games", "new here"}},
		{"Easy rides along the river, with a stop for cake.", []string{"cycling"}},
	}
)

// pick gives a user the same item in every run. The lists' lengths are distinct primes, so the picks are independent.
func pick[T any](user string, list []T) T {
	return list[crc32.ChecksumIEEE([]byte(user))%uint32(len(list))]
}

// devStrangers opts all simulated people in. With fewer, many cells would be below the minimum.
func devStrangers(user string) (alias string, meets bool) {
	return pick(user, aliasTraits) + " " + pick(user, aliasAnimals), true
}

func devCard(user string) kith.StrangerCard {
	text, _ := json.Marshal(pick(user, cards)) // strings can be encoded
	return kith.StrangerCard(text)
}
