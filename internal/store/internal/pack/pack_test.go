package pack

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func samplePack() []byte {
	var p Writer
	for i := range 20 {
		f := model.Fix{
			At: geo.Point{Lat: int32(i * 1000), Lng: -int32(i)}, Seq: uint64(i), TS: presence.Millis(1000 * i), Sent: presence.Millis(i),
			Accuracy: float32(i), Altitude: presence.Unset(), Speed: presence.Unset(), Heading: 3, Battery: 1, Mock: i%2 == 0,
		}
		p.Add(&Row{User: presence.UserID(1 + i/3), Device: model.DeviceID(rune('a' + i%2)), Fix: f})
	}
	return p.Finish()
}

// FuzzUnpack feeds damaged packs with a right checksum, so that the decoder
// itself is tried: it must end, and what it reads must pack to the same rows.
func FuzzUnpack(f *testing.F) {
	whole := samplePack()
	f.Add(whole[:len(whole)-4])
	f.Add([]byte{version})
	f.Add([]byte{version, 0xff, 2, 2, 2, 0, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1})
	f.Fuzz(func(t *testing.T, body []byte) {
		u := Read(withChecksum(body))
		var p Writer
		var rows []Row
		for u.Next() {
			rows = append(rows, u.Row)
			p.Add(&u.Row)
		}
		if u.Err != nil {
			require.ErrorIs(t, u.Err, ErrDamaged)
			return
		}
		if len(rows) == 0 {
			return
		}
		again, err := unpackAll(p.Finish())
		require.NoError(t, err)
		require.Len(t, again, len(rows))
		for i := range rows {
			require.Equal(t, rows[i].User, again[i].User)
			require.Equal(t, rows[i].Device, again[i].Device)
			require.Equal(t, rows[i].Fix.TS, again[i].Fix.TS)
			require.Equal(t, rows[i].Fix.Seq, again[i].Fix.Seq)
			require.Equal(t, rows[i].Fix.Sent, again[i].Fix.Sent)
			require.Equal(t, rows[i].Fix.At.Lat, again[i].Fix.At.Lat)
			require.Equal(t, math.Float32bits(rows[i].Fix.Speed), math.Float32bits(again[i].Fix.Speed))
		}
	})
}

func TestDamagedPacksAreRefused(t *testing.T) {
	whole := samplePack()
	_, err := unpackAll(whole)
	require.NoError(t, err)
	for i := range whole {
		damaged := append([]byte(nil), whole...)
		damaged[i] ^= 0x40
		_, err := unpackAll(damaged)
		require.ErrorIs(t, err, ErrDamaged)
		_, err = unpackAll(whole[:i])
		require.ErrorIs(t, err, ErrDamaged)
	}
}

// withChecksum completes a body as Finish does.
func withChecksum(body []byte) []byte {
	p := Writer{body: append([]byte(nil), body...)}
	return p.Finish()
}

func unpackAll(body []byte) (rows []Row, err error) {
	r := Read(body)
	for r.Next() {
		rows = append(rows, r.Row)
	}
	return rows, r.Err
}
