package scenario

import (
	"context"
	"log"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"benchmarks/internal/cluster"
	"benchmarks/internal/must"
	"benchmarks/internal/report"
)

const (
	probeInterval = 10 * time.Millisecond
	maxOutage     = time.Minute
)

var (
	probeKey  = []byte("failover")
	probePut  = &etcdserverpb.PutRequest{Key: probeKey, Value: probeKey}
	probeRead = &etcdserverpb.RangeRequest{Key: probeKey}
)

// Failover measures the time from killing the leader to the first acknowledged put on a surviving member. The members
// use mutual TLS between each other.
//
// Each survivor gets one put and one read every 10 ms, on an open connection and without waiting for earlier requests.
// Failed requests are ignored. No client timeout or backoff is therefore part of the result, and a server is not
// penalized for the requests that it forwards to the dead leader.
type Failover struct {
	SettleTime time.Duration // lets all members learn who the leader is
}

// NewFailover returns the published configuration.
func NewFailover() *Failover { return &Failover{SettleTime: 2 * time.Second} }

func (f *Failover) measure(config cluster.Config, record recorder) {
	config.PeerTLS = cluster.NewCertificate(config.Dir)
	c := cluster.Start(config, clusterSize)
	defer c.Stop()
	for _, m := range c.Members {
		m.Connect()
	}
	c.MoveLeaderToFront()
	time.Sleep(f.SettleTime)

	// Unlike the methods of the client, the plain gRPC stubs do not retry a failed read.
	var survivors []etcdserverpb.KVClient
	for _, m := range c.Members[1:] {
		stub := etcdserverpb.NewKVClient(m.ActiveConnection())
		must.Get(stub.Put(background, probePut))
		survivors = append(survivors, stub)
	}
	killed := time.Now()
	c.Members[0].Process.Stop(syscall.SIGKILL)
	record("first put", report.Millis, report.InMillis(probeUntilPut(survivors).Sub(killed)))
}

// probeUntilPut returns the time at which the first put was acknowledged.
func probeUntilPut(survivors []etcdserverpb.KVClient) time.Time {
	ctx, cancel := context.WithCancel(background)
	defer cancel()
	acknowledged := make(chan time.Time, 1)
	var first sync.Once
	put := func(survivor etcdserverpb.KVClient) {
		if _, err := survivor.Put(ctx, probePut); err == nil {
			first.Do(func() { acknowledged <- time.Now() })
		}
	}
	timeout := time.After(maxOutage)
	for {
		for _, survivor := range survivors {
			go put(survivor)
			go survivor.Range(ctx, probeRead)
		}
		select {
		case at := <-acknowledged:
			return at
		case <-timeout:
			log.Fatalf("no leader was elected within %v", maxOutage)
		case <-time.After(probeInterval):
		}
	}
}
