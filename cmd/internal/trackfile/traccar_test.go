package trackfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	traccarHeader = "id,deviceId,protocol,serverTime,deviceTime,fixTime,valid,latitude,longitude,altitude,speed,course,address,accuracy,battery,distance,result,batteryLevel"
	traccarStart  = "\n91,7,osmand,2024-03-01 10:05:00,2024-03-01 10:01:00,2024-03-01 10:00:00,true,1.0,2.0,7.0,27.0,90.0,"
	traccarFix    = "import:7" + atTen
	traccarMoving = " alt=7 speed=13.89 heading=90"
	traccarWhole  = traccarFix + " acc=5" + traccarMoving + " battery=0.01"
)

var traccarExports = map[string]string{
	traccarHeader + traccarStart + ",5.0,3.9,12.5,,1":                               traccarWhole,
	traccarHeader + traccarStart + "Mill Lane,5.0,3.9,12.5,,1":                      traccarWhole,
	traccarHeader + traccarStart + "12, Mill Lane, 10115, DE,5.0,3.9,12.5,,1":       traccarWhole,
	traccarHeader + traccarStart + `"12, Mill Lane, DE",5.0,3.9,12.5,,1`:            traccarWhole,
	traccarHeader + traccarStart + `Hotel "Post", Mill Lane,5.0,3.9,12.5,,1`:        traccarWhole,
	traccarHeader + traccarStart + `"Post" Hotel, Mill Lane,5.0,3.9,12.5,,1`:        traccarWhole,
	traccarHeader + traccarStart + "Mill Lane, 10115,5,3.9,12.5,,1":                 traccarWhole,
	traccarHeader + traccarStart + "Mill Lane, DE,5.0,3.9,12.5,,":                   traccarFix + " acc=5" + traccarMoving,
	traccarHeader + traccarStart + "Mill Lane, DE,0.0,3.9,12.5,,":                   traccarFix + traccarMoving,
	traccarHeader + traccarStart + "Mill Lane, DE,5.0,3.9,12.5,ok,20,1":             traccarFix + " acc=5" + traccarMoving,
	traccarHeader + traccarStart + ",5,3.9,12.5,ok,20,1":                            traccarFix + " acc=5" + traccarMoving,
	traccarHeader + ",," + traccarStart + "Mill Lane,DE,5.0,3.9,12.5,,1,":           traccarWhole,
	traccarHeader + ",,," + traccarStart + "Mill Lane,10115,5,3.9,12.5,,1,,":        traccarFix + traccarMoving,
	traccarHeader + "," + traccarStart + "Mill Lane, 10115, DE,5.0,3.9,12.5,,1,":    traccarWhole,
	strings.ToLower(traccarHeader) + traccarStart + "Mill Lane, DE,5.0,3.9,12.5,,1": traccarWhole,

	`[{"id":91,"attributes":{},"deviceId":7,"serverTime":"2024-03-01T10:05:00.000+00:00","deviceTime":"2024-03-01T10:01:00.000+00:00",
	"fixTime":"2024-03-01T10:00:00.000+00:00","valid":true,"latitude":1,"longitude":2,"altitude":7,"speed":27,"course":90,"accuracy":0}]`: traccarFix + traccarMoving,
}

func TestTraccarsExportsAreReadAsTheyAre(t *testing.T) {
	for text, want := range traccarExports {
		rows, s, err := readAll(strings.NewReader(text))
		assert.NoError(t, err, text)
		assert.Equal(t, want, describeAll(rows), text)
		assert.Contains(t, s.Notes.String(), "speeds in knots", text)
	}

	text := traccarHeader + traccarStart + "Mill Lane, DE,5.0,3.9,12.5,,1"
	for columns, want := range map[string]string{
		"time=fixTime":    traccarWhole,
		"time=deviceTime": strings.Replace(traccarWhole, "10:00", "10:01", 1),
		"speed_mps=speed": strings.Replace(traccarWhole, "13.89", "27", 1),
	} {
		rows, _, err := readMapped(text, columns)
		assert.NoError(t, err, columns)
		assert.Equal(t, want, describeAll(rows), columns)
	}

	_, s, err := readAll(strings.NewReader(text + traccarStart + ",5.0,3.9,12.5,ok,20,1" + traccarStart + "Mill"))
	require.NoError(t, err)
	require.Equal(t, []int{2, 1}, []int{s.Fixes, s.Invalid.Count})
	require.Equal(t, "id, protocol, serverTime, deviceTime, address, battery, distance, result", s.Ignored.String())
	require.Contains(t, s.Notes.String(), "unquoted commas")
}

func TestCommasInARearrangedExportOfTraccarShiftNoPosition(t *testing.T) {
	rows, s, err := readAll(strings.NewReader("serverTime,deviceTime,fixTime,address,accuracy,latitude,longitude\n" +
		"0,0,1709287200,Mill Lane,5.0,1.0,2.0\n0,0,1709287260,Mill Lane,12.5,5.0,1.0,2.0"))
	require.NoError(t, err)
	require.Equal(t, "import"+atTen+" acc=5", describeAll(rows))
	require.Equal(t, 1, s.Invalid.Count)
}
