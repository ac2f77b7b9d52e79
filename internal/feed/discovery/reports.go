package discovery

import (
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

	lease   clientv3.LeaseID
	written string // under that lease
}

// Renew extends the lease, and writes the report if it has changed. Call it several times
// per ReportTTL. After an error, the report may have been absent for a while.
func (r *Reporter) Renew(ctx context.Context, report Report) error {
	ctx, cancel := context.WithTimeout(ctx, ReportTTL/2)
	defer cancel()
	value, _ := json.Marshal(report) // strings and integers cannot fail
	err := r.Etcd.do(ctx, func(ctx context.Context, client *clientv3.Client) error {
		if r.lease == clientv3.NoLease {
			lease, err := client.Grant(ctx, int64(ReportTTL/time.Second))
			if err != nil {
				return err
			}
			r.lease = lease.ID
		}
		_, err := client.KeepAliveOnce(ctx, r.lease)
		if err == nil && string(value) != r.written {
			_, err = client.Put(ctx, r.Etcd.reportPrefix()+report.Node, string(value), clientv3.WithLease(r.lease))
		}
		return err
	})
	if r.written = string(value); err != nil {
		r.written = ""
	}
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		r.lease = clientv3.NoLease
	}
	return err
}
