package postgres

import (
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/kith-nearby/kith/internal/domain/privilege"
	"github.com/kith-nearby/kith/internal/store"
)

// ErrURL is returned by Open for a URL that it cannot parse.
var ErrURL = errors.New("invalid PostgreSQL URL: write postgres://USER:PASSWORD@HOST:5432/DATABASE, " +
	"percent-encode / ? # @ and % in the password, and check the parameters")

var (
	errClosed  = fmt.Errorf("%w: the store is closed", store.ErrUnavailable)
	errTimeout = fmt.Errorf("%w: timed out", store.ErrUnavailable)
)

const (
	codeReadOnly = "25006"
	codeLimit    = "53300"
	codeDenied   = "42501"

	codeLockTimeout = "55P03"
	codeDeadlock    = "40P01"
)

var errReadOnly = &serverError{codeReadOnly, "the server is read-only"}

func atLimit(err error) bool { return hasCode(err, codeLimit) }

// serverError is a pgconn.PgError without the fields that can quote a row (G4).
type serverError struct{ code, message string }

func (e *serverError) Error() string { return e.message + " (SQLSTATE " + e.code + ")" }

func (e *serverError) Is(target error) bool {
	return target == privilege.ErrMissing && e.code == codeDenied
}

func hasCode(err error, prefixes ...string) bool {
	e, ok := errors.AsType[*serverError](err)
	return ok && slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(e.code, p) })
}

// connectError is a failure to connect. It is ErrUnavailable, but does not claim that the server is silent.
type connectError struct{ error }

func (e connectError) Unwrap() []error { return []error{e.error, store.ErrUnavailable} }

func isConnectError(err error) bool {
	_, ok := errors.AsType[connectError](err)
	return ok
}

// poolerCodes gives PostgreSQL's codes to the login errors of PgBouncer, which all have 08P01.
var poolerCodes = map[string]string{
	"authentication failed":         "28000",
	"no such user":                  "28000",
	"login rejected":                "28000",
	"SSL required":                  "28000",
	"no such database":              "3D000",
	"unsupported startup parameter": "42704",
	"no more connections allowed":   codeLimit,
}

// connectFailure reduces the driver's error for one host to its cause.
func connectFailure(err error) error {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		for text, code := range poolerCodes {
			if e.Code != "08P01" || !strings.Contains(e.Message, text) {
				continue
			}
			if code == "42704" && strings.Contains(e.Message, "search_path") {
				return errSearchPath
			}
			return &serverError{code, e.Message}
		}
		return &serverError{e.Code, e.Message}
	}
	for _, own := range []error{errReadOnly, errSearchPath} {
		if errors.Is(err, own) {
			return own
		}
	}
	if e, ok := errors.AsType[*pgconn.ConnectError](err); ok {
		return e.Unwrap()
	}
	return err
}

// permanent reports whether an error at startup needs the operator.
func (db *DB) permanent(err error) bool {
	_, unverified := errors.AsType[*tls.CertificateVerificationError](err)
	_, unknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	if hasCode(err, codeReadOnly) {
		return len(db.hosts) == 1 // otherwise a failover may be under way
	}
	return unverified || unknownCA || !isTransient(err) && (isConnectError(err) || !errors.Is(err, store.ErrUnavailable))
}

// mapped wraps ErrUnavailable around errors after which a retry may succeed.
func mapped(err error) error {
	if errors.Is(err, store.ErrUnavailable) {
		return err
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		err = &serverError{e.Code, e.Message}
		if hasCode(err, "22") { // messages of data exceptions quote the value
			err = &serverError{e.Code, "PostgreSQL rejected a value"}
		}
	}
	if isTransient(err) {
		return fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	return err
}

func isTransient(err error) bool {
	_, network := errors.AsType[net.Error](err)
	return network || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, driver.ErrBadConn) || errors.Is(err, sql.ErrConnDone) || errors.Is(err, pgconn.ErrConnClosed) ||
		// Connection, transaction state, deadlock, resources, lock timeout, shutdown or cancellation, I/O.
		hasCode(err, "08", "25", "40", "53", "55P03", "57", "58")
}

// advice tells the operator what to do about an error of Open.
func advice(err error) string {
	switch {
	case hasCode(err, "28"):
		return "; check the user and password in the URL, and pg_hba.conf"
	case hasCode(err, "3D"):
		return "; create it with CREATE DATABASE"
	case isConnectError(err) && hasCode(err, "42704", "22", "55P02"):
		return "; remove or correct that parameter in the URL"
	case atLimit(err):
		return "; raise the connection limit, or lower pool_max_conns on the other nodes"
	case hasCode(err, "42501") && (strings.Contains(err.Error(), "pg_logical_emit_message") || strings.Contains(err.Error(), "pg_control_system")):
		return "; grant this role EXECUTE on it"
	case isConnectError(err) && hasCode(err, codeDenied):
		return "; grant this role CONNECT on the database"
	case hasCode(err, "42501"):
		return "; run kith migrate as the administrator, or make this role the owner of the database or schema"
	case hasCode(err, "42P07"):
		return "; give Kith a database of its own, or a schema with ?search_path=NAME"
	case hasCode(err, "42P01", "42703"):
		return "; a table or column is missing: restore a complete backup"
	case hasCode(err, codeReadOnly):
		return "; connect to the primary server"
	case errors.Is(err, errSearchPath):
		return ""
	case errors.Is(err, store.ErrUnavailable):
		return "; check the URL, and that the server is running and reachable"
	}
	return ""
}
