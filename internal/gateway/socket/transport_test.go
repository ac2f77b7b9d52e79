package socket

import (
	"crypto/tls"
	"net"
	"net/http"
	"strings"
	"testing"
)

// Subtests with these names make their stages use another transport than the system's default.
const (
	withoutPoller = "unpolled"
	withTLS       = "tls"
	withReadTick  = "paced"
)

// TestTransports repeats the tests that depend on how a socket is read, written and closed,
// on the connections that keep their goroutine and on those that are read once per tick.
func TestTransports(t *testing.T) {
	for _, transport := range []string{withoutPoller, withTLS, withReadTick} {
		for name, test := range map[string]func(*testing.T){
			"Fixes":           TestGW4_FixesReachTheActorSortedAndAreAcknowledged,
			"DeadConnection":  TestGW10_ADeadConnectionEnds,
			"Floods":          TestGW11_FloodsEnd,
			"Drain":           TestGW12_Drain,
			"SecondDrain":     TestGW12_ASecondDrainEndsAtOnce,
			"MalformedFrames": TestGW13_MalformedFramesEndOnlyTheirConnection,
			"BadMessages":     TestGW13_BadMessagesLeaveTheConnectionOpen,
			"Fragments":       TestGW13_FragmentsAndControlFramesBetweenThem,
			"HalfClose":       TestClose_IsAnsweredAfterAHalfClose,
			"HalfAFrame":      TestGW13_HalfAFrameIsSilence,
			"EarlyFrame":      TestGW13_AFrameThatDoesNotWaitForTheUpgrade,
			"ReadsNothing":    TestGW15_WhoReadsNothingIsClosed,
			"UnreadNotices":   TestGW15_TooManyUnreadNotices,
			"UnreadAnswers":   TestGW15_WhoDoesNotReadAnswersIsNotReadFrom,
			"Panic":           TestGW17_APanicEndsOneConnection,
			"Stop":            TestGW17_StopEndsEverything,
			"FullSocket":      TestWriterPool_AFullSocketDelaysNobodyElse,
		} {
			t.Run(transport+"/"+name, test)
		}
	}
}

// listen starts the server on the transport that the test's name selects.
func (s *stage) listen() {
	if strings.Contains(s.t.Name(), "/"+withoutPoller+"/") {
		s.hub.pollers.stop()
		s.hub.pollers = nil
	}
	if strings.Contains(s.t.Name(), "/"+withTLS+"/") {
		s.server.StartTLS()
		return
	}
	s.server.Start()
}

// secure adds TLS to a client's connection if the server uses it.
func (s *stage) secure(nc net.Conn) net.Conn {
	if s.server.TLS == nil {
		return nc
	}
	config := s.server.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	config.ServerName = "127.0.0.1"
	return tls.Client(nc, config)
}
