package redisbridge

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/redis/go-redis/v9"
)

// An error of Redis may repeat a command, and one of the client what was answered:
// positions, ids, passwords. So no text of theirs leaves this package. What does is
// made of words that stand here.

// errorCodes are the first words of what Redis answers when it refuses.
var errorCodes = []string{
	"ASK", "BUSY", "BUSYGROUP", "BUSYKEY", "CLUSTERDOWN", "CROSSSLOT", "DENIED", "ERR", "EXECABORT", "INPROG", "IOERR", "LOADING",
	"MASTERDOWN", "MISCONF", "MOVED", "NOADDR", "NOAUTH", "NOGOODSLAVE", "NOMASTERLINK", "NOPERM", "NOPROTO", "NOREPLICAS", "NOSCRIPT",
	"NOTBUSY", "OOM", "READONLY", "TRYAGAIN", "UNBLOCKED", "UNKILLABLE", "WRONGPASS", "WRONGTYPE",
}

// errorPhrases are what tells one ERR from another.
var errorPhrases = []string{
	"invalid password", "no password is set", "max number of clients reached", "DB index is out of range", "unknown command",
	"unknown subcommand", "wrong number of arguments", "syntax error", "Protocol error", "running script", "operation not permitted",
	"cluster support disabled", "SELECT is not allowed in cluster mode",
}

// ours is an error in this package's own words.
type ours string

func (e ours) Error() string { return string(e) }

func oursf(format string, args ...any) error { return ours(fmt.Sprintf(format, args...)) }

// fault is what is told of an error.
type fault struct {
	what string
	why  error // what errors.Is finds; nil = nothing
}

func (f *fault) Error() string { return f.what }
func (f *fault) Unwrap() error { return f.why }

// refusal is what is told of an error that Redis has answered; go-redis takes it for
// one of its own.
type refusal string

func (r refusal) Error() string { return string(r) }

// RedisError marks it.
func (refusal) RedisError() {}

// reasons are what errors.Is may find in an error that has left this package.
var reasons = []error{
	errContended, context.Canceled, context.DeadlineExceeded, redis.ErrClosed, redis.ErrPoolTimeout, net.ErrClosed, io.EOF, syscall.ECONNREFUSED,
}

// told is err as it may leave this package. Whoever asks how it came about
// (errors.Is, redis.HasErrorPrefix, answered) gets the same answer as of err.
func told(err error) error {
	if err == nil {
		return nil
	}
	what := cause(err)
	if answered(err) {
		return refusal(what)
	}
	f := &fault{what: what}
	if i := slices.IndexFunc(reasons, func(r error) bool { return errors.Is(err, r) }); i >= 0 {
		f.why = reasons[i]
	}
	return f
}

// Cause says in a few words what an error of this package is about.
func Cause(err error) string { return cause(err) }

// cause says in a few words what err is, without what was sent or answered.
func cause(err error) string {
	var own ours
	var before *fault
	var said redis.Error
	switch {
	case err == nil:
		return ""
	case errors.As(err, &own):
		return own.Error()
	case errors.As(err, &before):
		return before.Error()
	case errors.Is(err, redis.Nil):
		return "it reports that the item does not exist" // such as a master of this name
	case errors.As(err, &said):
		return refusalOf(said.Error())
	case errors.Is(err, context.Canceled):
		return "canceled"
	case errors.Is(err, redis.ErrClosed):
		return "closed"
	case errors.Is(err, redis.ErrPoolTimeout):
		return "no connection is free"
	case timedOut(err):
		return "timed out"
	}
	return noConnection(err)
}

func timedOut(err error) bool {
	var network net.Error
	return errors.Is(err, context.DeadlineExceeded) || errors.As(err, &network) && network.Timeout()
}

// refusalOf is what may be repeated of what Redis has answered. Scripts wrap the
// errors of what they call, on old servers as "ERR Error running script … -READONLY".
func refusalOf(text string) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return r < 'A' || r > 'Z' })
	first, _, _ := strings.Cut(text, " ")
	if !slices.Contains(errorCodes, first) {
		return "an error"
	}
	told := []string{first}
	for _, w := range words {
		if slices.Contains(errorCodes, w) && !slices.Contains(told, w) {
			told = append(told, w)
		}
	}
	for _, p := range errorPhrases {
		if strings.Contains(text, p) {
			told = append(told, p)
		}
	}
	return strings.Join(told, " ")
}

// noConnection says why there is no connection, or none that serves.
func noConnection(err error) string {
	switch {
	case errors.As(err, new(*net.DNSError)):
		return "its host name cannot be resolved"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "its certificate is signed by an unknown authority"
	case errors.As(err, new(x509.HostnameError)):
		return "its certificate is for another name"
	case errors.As(err, new(x509.CertificateInvalidError)):
		return "its certificate is invalid or has expired"
	case errors.As(err, new(tls.RecordHeaderError)):
		return "it does not use TLS"
	case errors.As(err, new(tls.AlertError)):
		return "TLS was refused"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return "it is unreachable"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, net.ErrClosed),
		errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return "the connection was closed"
	case errors.As(err, new(*strconv.NumError)), // the client reads numbers in answers
		strings.Contains(err.Error(), "redis: can't parse"), strings.Contains(err.Error(), "redis: invalid"):
		return "its reply is not in the Redis protocol"
	}
	return "no connection"
}
