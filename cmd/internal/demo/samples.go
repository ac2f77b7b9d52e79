package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/sim"
)

// AddSamples gives Alice a place, and the track of a walk from there.
func (t *Town) AddSamples(ctx context.Context, n Server) error {
	alice, every := &t.personas[0], 10*time.Second
	lat, lng := sim.Offset(alice.Lat, alice.Lng, 250, -450)
	w := walker{streets: t.streets, at: [2]float64{alice.Lat, alice.Lng}}
	w.to(lat, lng)
	walk := httpapi.ReportBody{Device: "Phone", More: true} // only history: her position is left to the visitor
	for seq, at := uint64(1000), time.Now(); seq > 0 && w.step(onFoot*every.Seconds()); seq-- {
		at = at.Add(-every)
		walk.Fixes = append(walk.Fixes, httpapi.FixBody{Lat: w.at[0], Lng: w.at[1], Seq: seq, TS: at.UnixMilli()})
	}
	return errors.Join(alice.call(ctx, n, http.MethodPost, "/v1/fixes", walk, new(any)),
		alice.call(ctx, n, http.MethodPut, "/v1/me/places/cafe", map[string]any{"name": "Café", "lat": lat, "lng": lng, "radius_m": 80}, new(any)))
}

// call makes an HTTP request as the persona.
func (p *Persona) call(ctx context.Context, n Server, method, path string, body, result any) error {
	var text []byte
	if body != nil {
		text, _ = json.Marshal(body) // cannot fail on strings and finite numbers
	}
	req, err := http.NewRequestWithContext(ctx, method, n.PublicURL()+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + p.Token}, "Content-Type": {"application/json"}}
	response, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("%s %s: %s", method, path, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(result)
}
