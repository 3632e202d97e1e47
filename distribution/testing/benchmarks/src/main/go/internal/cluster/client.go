package cluster

import (
	"context"
	"log"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"benchmarks/internal/must"
)

// NewClient returns a client of all members, which the caller must close.
func (c *Cluster) NewClient() *clientv3.Client { return c.newClient(c.ClientURLs(), nil) }

// NewClient returns an additional client of only this member, which the caller must close.
func (m *Member) NewClient(options ...grpc.DialOption) *clientv3.Client {
	return m.cluster.newClient([]string{m.ClientURL}, options)
}

func (c *Cluster) newClient(endpoints []string, options []grpc.DialOption) *clientv3.Client {
	config := clientv3.Config{Endpoints: endpoints, DialOptions: options, Logger: zap.NewNop()}
	if c.config.ClientTLS != nil {
		config.TLS = c.config.ClientTLS.ClientConfig
	}
	return must.Get(clientv3.New(config))
}

// CurrentStatus returns the status of a connected member.
func (m *Member) CurrentStatus() *clientv3.StatusResponse {
	return must.Get(m.Status(context.Background(), m.ClientURL))
}

// MoveLeaderToFront reorders Members so that the leader is the first. All members must be connected.
func (c *Cluster) MoveLeaderToFront() {
	for i, m := range c.Members {
		if status := m.CurrentStatus(); status.Leader == status.Header.MemberId {
			c.Members[0], c.Members[i] = c.Members[i], c.Members[0]
			return
		}
	}
	log.Fatal("the cluster has no leader; use an idle machine")
}
