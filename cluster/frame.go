package cluster

import (
	"encoding/binary"
	"encoding/json"
	"errors"

	"github.com/kith-nearby/kith/internal/registry"
)

// frame is one message of a stream: 8 bytes of number, little-endian, then the batch.
// Number 0 is a hello if it comes first, and otherwise an acknowledgement.
type frame struct {
	number uint64
	batch  []byte
}

const (
	lengthSize = 4
	numberSize = 8
	maxFrame   = numberSize + MaxBatch
)

// encoded is a frame to be sent, after 4 bytes of its length, little-endian. It is immutable once
// it is in a backlog.
type encoded []byte

func encode(number uint64, batch []byte) encoded {
	size := numberSize + len(batch)
	e := binary.LittleEndian.AppendUint32(make([]byte, 0, lengthSize+size), uint32(size))
	return append(binary.LittleEndian.AppendUint64(e, number), batch...)
}

func (e encoded) number() uint64 { return binary.LittleEndian.Uint64(e[lengthSize:]) }

func (e encoded) setNumber(number uint64) { binary.LittleEndian.PutUint64(e[lengthSize:], number) }

func (e encoded) batch() []byte { return e[lengthSize+numberSize:] }

func (e encoded) cost() int { return len(e.batch()) + frameOverhead }

var errFrame = errors.New("cluster: frame is shorter than 8 bytes, or its batch exceeds 1 MiB")

// decode reads a frame that is given without its length. The result refers to b.
func decode(b []byte) (frame, error) {
	if len(b) < numberSize {
		return frame{}, errFrame
	}
	return frame{number: binary.LittleEndian.Uint64(b), batch: b[numberSize:]}, nil
}

// hello is the first frame of each end, as JSON: who speaks, whom it takes the other
// for, and what both have said so far.
type hello struct {
	From, To registry.Life
	Count    Count
	// Session is a random id of the sender's state for this pair, and Knows is the Session
	// that its Count.Expect refers to.
	Session, Knows uint64
}

// resumes reports whether both ends remember the same earlier stream.
func (h *hello) resumes(other *hello) bool {
	return h.Knows != 0 && h.Knows == other.Session && other.Knows == h.Session
}

func (h *hello) frame() encoded {
	b, _ := json.Marshal(h)
	return encode(0, b)
}

var errHello = errors.New("cluster: stream does not begin with a hello")

func readHello(f *frame) (h hello, err error) {
	if f.number != 0 || json.Unmarshal(f.batch, &h) != nil || h.From.Name == "" || h.Count.Next == 0 {
		return hello{}, errHello
	}
	return h, nil
}

// ackFrame acknowledges all batches with numbers below expect. It also serves as a keepalive.
func ackFrame(expect uint64) encoded { return encode(0, binary.LittleEndian.AppendUint64(nil, expect)) }

var errAck = errors.New("cluster: malformed acknowledgement")

func readAck(f *frame) (expect uint64, err error) {
	if f.number != 0 || len(f.batch) != numberSize {
		return 0, errAck
	}
	return binary.LittleEndian.Uint64(f.batch), nil
}
