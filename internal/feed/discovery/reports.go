package discovery

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// ReportTTL is how long a node's report outlives its last renewal.
const ReportTTL = 3 * time.Second

// Report is a node's view of the ring's servers, by address. A server is in neither list
// while its state is uncertain.
type Report struct {
	Node     string   `json:"-"`
	Revision int64    `json:"revision"` // of the ring that the node uses
	Up       []string `json:"up"`
	Down     []string `json:"down"`
}

func (e *Etcd) reportPrefix() string { return "/kith/" + e.stage + "/feed/nodes/" }

// Reports returns the reports of all running nodes, ordered by name.
func (e *Etcd) Reports(ctx context.Context) (reports []Report, err error) {
	err = e.do(ctx, func(ctx context.Context, client *clientv3.Client) error {
		reply, err := client.Get(ctx, e.reportPrefix(), clientv3.WithPrefix())
		if err != nil {
			return err
		}
		for _, kv := range reply.Kvs {
			report := Report{Node: strings.TrimPrefix(string(kv.Key), e.reportPrefix())}
			_ = json.Unmarshal(kv.Value, &report) // an unreadable report is an abstention
			reports = append(reports, report)
		}
		return nil
	})
	return reports, err
}

// Reporter keeps one node's report in etcd. It is not safe for concurrent use.
type Reporter struct {
	Etcd *Etcd

	lease    clientv3.LeaseID
	renewals <-chan *clientv3.LeaseKeepAliveResponse
}

// renew keeps the lease alive through client, unless that is already happening. Renewals end
// after an outage and after a change of member, while etcd may still have the lease.
func (r *Reporter) renew(ctx context.Context, client *clientv3.Client) (err error) {
	for renewing := r.renewals != nil; renewing; {
		select {
		case _, renewing = <-r.renewals:
		default:
			return nil
		}
	}
	// KeepAliveOnce would open a stream, and so repeat the login, for each renewal.
	r.renewals, err = client.KeepAlive(ctx, r.lease)
	return err
}

// Write stores the report if it has changed or expired. The lease is renewed until ctx ends.
// stable is false if the report was missing or etcd was slow, since the reports of other
// nodes may then be missing too.
func (r *Reporter) Write(ctx context.Context, report Report) (stable bool, err error) {
	value, _ := json.Marshal(report) // strings and integers cannot fail
	key, began := r.Etcd.reportPrefix()+report.Node, time.Now()
	stable = true
	err = r.Etcd.do(ctx, func(request context.Context, client *clientv3.Client) error {
		reply, err := client.Get(request, key)
		if err != nil {
			return err
		}
		stable = stable && len(reply.Kvs) == 1 && reply.Kvs[0].Lease == int64(r.lease)
		if r.lease == clientv3.NoLease {
			lease, err := client.Grant(request, int64(ReportTTL/time.Second))
			if err != nil {
				return err
			}
			r.lease, r.renewals = lease.ID, nil
		}
		if err := r.renew(ctx, client); err != nil || stable && bytes.Equal(reply.Kvs[0].Value, value) {
			return err
		}
		_, err = client.Put(request, key, string(value), clientv3.WithLease(r.lease))
		return err
	})
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		r.lease = clientv3.NoLease
		return false, nil
	}
	return stable && err == nil && time.Since(began) < ReportTTL/2, err
}
