package cluster

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"io"
)

// direct carries length-prefixed frames over TLS, with one reader and one writer at a time.
// A length of 0 ends the stream.
type direct struct {
	secure *tls.Conn
	socket *socket
	frames frameReader
}

// newDirect returns the stream of a connection that has negotiated directProtocol. The connection
// is closed when the stream is aborted, or when the port is.
func (s *Streams) newDirect(secure *tls.Conn) *stream {
	d := &direct{secure: secure, socket: secure.NetConn().(*socket), frames: frameReader{from: bufio.NewReader(secure)}}
	d.socket.silence = s.cfg.silence()
	disown := context.AfterFunc(s.port.ctx, func() { _ = d.socket.Close() })
	return &stream{
		direct: d,
		end:    func() { _ = d.send(make(encoded, lengthSize)) },
		abort: func() {
			disown()
			_ = d.socket.Close()
		},
	}
}

// send writes what trySend has left, and then f, which may be empty.
func (d *direct) send(f encoded) error {
	if _, err := d.secure.Write(f); err != nil {
		return err
	}
	return d.socket.flush()
}

// trySend never blocks. If it returns false, the next send completes f or reports the error.
func (d *direct) trySend(f encoded) bool {
	_, err := d.secure.Write(f)
	return err == nil && d.socket.tryFlush()
}

func (d *direct) receive() (frame, error) { return d.frames.next() }

// frameReader splits a byte stream into frames.
type frameReader struct {
	from   *bufio.Reader
	buffer []byte // at most maxFrame
}

// next returns a frame that is valid until the next call, or io.EOF at the end of the stream.
func (r *frameReader) next() (frame, error) {
	head, err := r.from.Peek(lengthSize)
	if err != nil {
		return frame{}, err
	}
	size := binary.LittleEndian.Uint32(head)
	_, _ = r.from.Discard(lengthSize)
	switch {
	case size == 0:
		return frame{}, io.EOF
	case size > maxFrame:
		return frame{}, errFrame
	case int(size) > len(r.buffer):
		r.buffer = make([]byte, min(2*size, maxFrame))
	}
	if _, err := io.ReadFull(r.from, r.buffer[:size]); err != nil {
		return frame{}, err
	}
	return decode(r.buffer[:size])
}
