package sqlite

import "github.com/kith-nearby/kith/internal/store/internal/pack"

var errPack = pack.ErrDamaged

// packer builds a pack and notes its bounds. Its zero value is ready.
type packer struct {
	writer      pack.Writer
	rows        int
	first, last place
	span        span
}

func (p *packer) add(r *row) {
	if p.last = r.place(); p.rows == 0 {
		p.first = p.last
	}
	p.span.add(r.fix.TS, p.rows == 0)
	p.rows++
	p.writer.Add(&pack.Row{User: r.user, Device: r.device, Fix: r.fix})
}

// finish returns the pack. It is valid until the next add, which begins anew.
func (p *packer) finish() []byte {
	p.rows = 0
	return p.writer.Finish()
}

// unpacker reads a pack row by row.
type unpacker struct {
	reader pack.Reader
	row    row // the row that next read
	err    error
}

func unpack(body []byte) unpacker {
	r := pack.Read(body)
	return unpacker{reader: r, err: r.Err}
}

// next reads a row, and says whether there was one. At the end err is nil.
func (u *unpacker) next() bool {
	more := u.reader.Next()
	r := &u.reader.Row
	u.row, u.err = row{user: r.User, device: r.Device, fix: r.Fix}, u.reader.Err
	return more
}
