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
func Watch(t testing.TB, file string) *Meter {
	m, key := new(Meter), "file:"+(&url.URL{Path: file}).EscapedPath()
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
	db := uintptr(reflect.ValueOf(conn).Elem().FieldByName("db").Uint()) // the driver does not export tracing
	connections.Store(db, &connection{meter: m.(*Meter)})
	tls := libc.NewTLS()
	defer tls.Close()
	callback := trace // the translated C code takes a func value as an integer
	lib.Xsqlite3_trace_v2(tls, db, lib.SQLITE_TRACE_ROW|lib.SQLITE_TRACE_PROFILE, *(*uintptr)(unsafe.Pointer(&callback)), db)
	return nil
}

// trace is called for each row, and when a statement ends.
func trace(tls *libc.TLS, event uint32, db, statement, _ uintptr) int32 {
	found, _ := connections.Load(db)
	c := found.(*connection)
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
