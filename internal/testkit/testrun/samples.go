package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// sampledPackage has the tests of raceSamples.
const sampledPackage = "node/scenarios"

// raceSamples lists long tests, and families of tests, whose seeds or cases take nearly the same paths.
// A key is the beginning of their names. They all run without the race detector, with which they
// take four times as long. The values complete the names of those that run again with it.
//
// Choose the values with -coverpkg: together with the other tests under the detector, they should
// reach the concurrent code that the whole test or family reaches.
var raceSamples = map[string][]string{
	"TestAFixOfARestrictionIsNeverShownLater/":      {"block_of_a_stranger_backlog=true", "position_off_and_leave_backlog=false", "timed_area_backlog=true"},
	"TestAHandOverKeepsAReportThatWaitsForFriends/": {"there_and_back"},
	"TestAHideReachesRoomsAndLinksDuringAFault/":    {"Redis_down_and_a_cut_link_in_the_room_of_ben", "partition_in_the_room_of_ana"},
	"TestAttack_":                     {"Conversations_LinkNoIds/days/three_nodes", "P6_Block/three_nodes", "Restart_ShowsNothingEarly"},
	"TestConsent_EndsAsTheTableSays/": {"three_nodes"},
	"TestDayStories_":                 {"LateFixKeepsItsAudience/hidden,_after_a_restart_on_a_socket", "LateFixKeepsItsAudience/new_friend,_after_a_restart_over_HTTP"},
	"TestDays/":                       {"seed_26/restarts"},
	"TestForbiddenPositions/":         {"seed_1"},
	"TestGrowth/":                     {"accounts/sizes/100", "busy_room/sizes/100", "festival/sizes/2400", "lingering/sizes/300", "links/sizes/100", "quiet_room/sizes/100"},
	"TestHeld_ABareStillOnANewSocketShowsNoEarlierFix/":       {"cut_link"},
	"TestHeld_ARestingPhoneReappears/":                        {"after_an_upload_beside_the_socket/one_node"},
	"TestHeld_AnSOSShowsWhereAReconnectedPhoneRests/":         {"one_node"},
	"TestHidingLooksLikeClosingTheAppDuringAFault/":           {"a_link_that_returns_late", "a_partition_that_ends_while_Redis_is_down", "her_node_is_killed"},
	"TestKeptPositionIsWithdrawn/":                            {"erasure_watched=true", "she_blocks_watched=true", "timed_share_watched=false"},
	"TestLastKnown_ACrashKeepsThePositionThatAFriendHasSeen/": {"a_hide_follows/three_nodes"},
	"TestLastKnown_AHideWithdrawsThePositionAndItsPlace/":     {"her_share_with_him_ends,_far", "she_hides_from_everyone,_offline"},
	"TestLastSeen_TellsOfNoReportBeforeTheFriendship/":        {"one_node"},
	"TestOptIn_": {"OwnsTheSharesThatEndNoLater/a_renewal_shortens_it,_but_never_extends_it"},
	"TestOwnTracks_EnteringAPlacesRegionStartsTheArrival/":     {"iOS_1s", "leave_0s"},
	"TestQueuedNotifications_EndWithTheirConsent/":             {"a_hide_and_a_share/three_nodes", "a_deleted_place", "an_erasure"},
	"TestRetried_ARefusedRestrictionIsStoredWithoutItsClient/": {"map[op:block_type:friend_user:bob]"},
	"TestSuspension_WithholdsTheLastKnownPosition/":            {"online_and_far/three_nodes"},
	"TestTheInvitedGetNoPositionFromTheTimeOfARestriction/":    {"block_of_a_user_who_is_then_erased/three_nodes"},
	"TestTrackers_OutlastAPageThatReconnectedWithoutRedis/":    {"Redis_is_down"},
	"TestWidth/": {"nodes/3"},
}

// sampledTests returns the pattern of all tests that the keys of raceSamples select.
func sampledTests() string {
	beginnings := strings.Join(slices.Sorted(maps.Keys(raceSamples)), "|")
	return "^(" + strings.ReplaceAll(beginnings, "/", "$") + ")"
}

// samples returns the full names of the tests and subtests that run again with the race detector.
func samples() (names []string) {
	for _, beginning := range slices.Sorted(maps.Keys(raceSamples)) {
		for _, rest := range raceSamples[beginning] {
			names = append(names, beginning+rest)
		}
	}
	return names
}

// checkSamples returns an error for each sample that has not run. A renamed subtest would
// otherwise take its whole test away from the race detector.
func checkSamples(ended map[string][]string) (err error) {
	for _, name := range samples() {
		if !slices.Contains(ended[sampledPackage], name) {
			err = errors.Join(err, fmt.Errorf("%s has no test %s; update raceSamples in internal/testkit/testrun", sampledPackage, name))
		}
	}
	return err
}
