package soak

import (
	"context"
	"fmt"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"benchmarks/internal/cluster"
	"benchmarks/internal/must"
)

// With gRPC's default backoff, a watch could resume so late that its revision has been compacted.
var reconnectEverySecond = grpc.WithConnectParams(grpc.ConnectParams{
	Backoff: backoff.Config{BaseDelay: time.Second, MaxDelay: time.Second}, MinConnectTimeout: 20 * time.Second,
})

// A member is a server, and a client that connects only to it and outlives its restarts.
type member struct {
	*clientv3.Client
	server *cluster.Member
	name   string
	id     uint64

	mutex   sync.Mutex // keeps the process from being stopped while it is sampled
	serving bool
	peakMiB float64 // of the processes that have been stopped
}

func newMember(server *cluster.Member) *member {
	return &member{Client: server.NewClient(reconnectEverySecond), server: server, name: server.Name}
}

// awaitServing returns when the started member has served a linearizable read.
func (m *member) awaitServing() {
	m.id = m.read("any").Header.MemberId
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.serving = true
}

func (m *member) kill() {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.peakMiB = max(m.peakMiB, m.server.PeakResidentMiB())
	m.server.Stop(syscall.SIGKILL)
	m.serving = false
}

func (m *member) read(key string, options ...clientv3.OpOption) (response *clientv3.GetResponse) {
	must.Succeed(retry(func(ctx context.Context) (err error) {
		if response, err = m.Get(ctx, key, options...); err != nil {
			return fmt.Errorf("%s does not serve reads: %w", m.name, err)
		}
		return nil
	}))
	return response
}
