package sqlstore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
)

// The last release matches the beginning of the text.
func TestStoredAlert_OnlyAddsFieldsToThoseOfTheLastRelease(t *testing.T) {
	alert := &model.Alert{Kind: model.PlaceAlert, User: "kim", On: true, TS: 7, Place: "c", Name: "Clinic"}
	const released = `{"Kind":1,"User":"kim","On":true,"TS":7,"Place":"c","Name":"Clinic"`
	require.Equal(t, released+`}`, encodeAlert(alert))
	stored := storedAlertOf(alert, basis{Rev: 1 << 60, Mutual: true})
	require.Equal(t, released+`,"Rev":1152921504606846976,"Mutual":true}`, stored.encode())
	decoded, err := decodeStored(stored.encode())
	require.NoError(t, err)
	require.Equal(t, stored, decoded)
}
