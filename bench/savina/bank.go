package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Bank transactions: one Step orders n transfers between random accounts. The payer handles
// nothing else until the payee has confirmed. Money moves only to higher accounts, which rules
// out a deadlock.

const (
	accountKind = rootKind + 1
	accounts    = 1000
	payers      = accounts * 8 / 10
	maxAmount   = 1000
)

type (
	transfer struct {
		actors.Msg
		payee  actors.Address
		amount int
	}
	deposit struct {
		actors.Msg
		payer  actors.Address
		amount int
	}
	deposited   struct{ actors.Msg }
	transferred struct{ actors.Msg }
)

func drawTransfer(r *random) (payer, payee, amount int) {
	payer = r.below(payers)
	payee = payer + 1 + r.below(accounts-payer-1)
	return payer, payee, 1 + r.below(maxAmount)
}

type teller struct {
	join
	accounts []actors.Address
	open     int // transfers
}

func (t *teller) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		t.expect(accounts, out)
		t.open = m.n
		for id := 1; id <= accounts; id++ {
			t.accounts = append(t.accounts, out.Spawn(accountKind, assign{boss: out.Self, id: id}))
		}
		r := random(1)
		for range m.n {
			payer, payee, amount := drawTransfer(&r)
			out.Send(t.accounts[payer], transfer{payee: t.accounts[payee], amount: amount})
		}
	case transferred:
		if t.open--; t.open == 0 {
			for _, a := range t.accounts {
				out.Send(a, report{to: out.Self})
			}
		}
	case subtotal:
		t.add(m.value, out)
	}
}

type account struct {
	teller      actors.Address
	id, balance int
	paying      bool
	postponed   []actors.Message
}

func (a *account) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if _, confirmed := m.(deposited); confirmed {
		a.paying = false
		out.Send(a.teller, transferred{})
		for !a.paying && len(a.postponed) > 0 {
			a.handle(pop(&a.postponed), out)
		}
		return
	}
	if a.paying {
		a.postponed = append(a.postponed, m)
		return
	}
	a.handle(m, out)
}

func (a *account) handle(m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case assign:
		a.teller, a.id = m.boss, m.id
	case transfer:
		a.balance -= m.amount
		a.paying = true
		out.Send(m.payee, deposit{payer: out.Self, amount: m.amount})
	case deposit:
		a.balance += m.amount
		out.Send(m.payer, deposited{})
	case report:
		out.Send(m.to, subtotal{value: a.id * a.balance})
	}
}

func bankResult(n int) (sum int) {
	r := random(1)
	for range n {
		payer, payee, amount := drawTransfer(&r)
		sum += (payee - payer) * amount
	}
	return sum
}
