package sqlmeter

import (
	"net/url"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"unsafe"

	"modernc.org/libc"
	"modernc.org/sqlite"
	lib "modernc.org/sqlite/lib"
)

// Meter holds the totals of all connections to one file.
type Meter struct {
	Statements atomic.Int64
	Read       atomic.Int64 // rows that queries returned
	Written    atomic.Int64 // rows inserted, updated or deleted
	Steps      atomic.Int64 // instructions of SQLite's virtual machine, which reveal scans that return few rows

	record func(statement string) // if set, nothing is counted
}

// connection is used by one goroutine at a time, as SQLite's connection is.
type connection struct {
	meter   *Meter
	changes int64
}

var (
	meters      sync.Map // *Meter by the file's URL
	connections sync.Map // *connection by SQLite's handle, which a later connection may reuse
)

// The driver reads its hooks without a lock, so this must precede all connections.
func init() {
	sqlite.RegisterConnectionHook(attach)
	sqlite.MustRegisterScalarFunction("stall", 1, stall)
}

// Watch counts the work of the connections that are opened to file during the rest of the test.
func Watch(t testing.TB, file string) *Meter { return watch(t, file, new(Meter)) }

// Record is like Watch, but instead of counting it passes each statement to record, on the goroutine that starts it.
func Record(t testing.TB, file string, record func(statement string)) {
	watch(t, file, &Meter{record: record})
}

func watch(t testing.TB, file string, m *Meter) *Meter {
	key := "file:" + (&url.URL{Path: file}).EscapedPath()
	meters.Store(key, m)
	t.Cleanup(func() { meters.Delete(key) })
	return m
}

func attach(conn sqlite.ExecQuerierContext, dsn string) error {
	file, _, _ := strings.Cut(dsn, "?")
	m, watched := meters.Load(file)
	if !watched {
		return nil
	}
	db := handleOf(conn)
	connections.Store(db, &connection{meter: m.(*Meter)})
	tls := libc.NewTLS()
	defer tls.Close()
	var events uint32 = lib.SQLITE_TRACE_ROW | lib.SQLITE_TRACE_PROFILE
	if m.(*Meter).record != nil {
		events = lib.SQLITE_TRACE_STMT
	}
	callback := trace // the translated C code takes a func value as an integer
	lib.Xsqlite3_trace_v2(tls, db, events, *(*uintptr)(unsafe.Pointer(&callback)), db)
	return nil
}

// handleOf returns SQLite's handle of a connection, which the driver does not export.
func handleOf(conn any) uintptr {
	return uintptr(reflect.ValueOf(conn).Elem().FieldByName("db").Uint())
}

// trace is called when a statement begins, for each row, and when it ends.
func trace(tls *libc.TLS, event uint32, db, statement, _ uintptr) int32 {
	found, _ := connections.Load(db)
	c := found.(*connection)
	if event == lib.SQLITE_TRACE_STMT {
		c.meter.record(libc.GoString(lib.Xsqlite3_sql(tls, statement)))
		return 0
	}
	if event == lib.SQLITE_TRACE_ROW {
		c.meter.Read.Add(1)
		return 0
	}
	c.meter.Statements.Add(1)
	c.meter.Steps.Add(int64(lib.Xsqlite3_stmt_status(tls, statement, lib.SQLITE_STMTSTATUS_VM_STEP, 1)))
	changes := lib.Xsqlite3_total_changes64(tls, db)
	c.meter.Written.Add(changes - c.changes)
	c.changes = changes
	return 0
}
