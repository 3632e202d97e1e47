// Package integration stands in for the cluster code of etcd's integration test framework, so that the tests of etcd's
// Go client run unmodified against another server. Each member is a process of the program that the environment
// variable SERVER names. Only the identifiers that those tests use exist.
//
// All sockets are Unix domain sockets in the working directory, which the framework makes private to each test.
package integration

import (
	"context"
	"fmt"
	"math/rand"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/testutil"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

const (
	// RequestWaitTimeout is how long the tests wait for a request that must return.
	RequestWaitTimeout = 5 * time.Second

	// waitTimeout bounds each wait for a state of the cluster.
	waitTimeout = time.Minute
)

// ClusterConfig holds the settings of all members and of their clients. A zero value selects the default.
type ClusterConfig struct {
	Size, MaxLearners                                  int
	PeerTLS, ClientTLS                                 *transport.TLSInfo
	QuotaBackendBytes                                  int64
	MaxRequestBytes                                    uint
	SnapshotCount, SnapshotCatchUpEntries              uint64
	GRPCKeepAliveMinTime, WatchProgressNotifyInterval  time.Duration
	ClientMaxCallSendMsgSize, ClientMaxCallRecvMsgSize int
	DisableStrictReconfigCheck                         bool

	// UseBridge connects clients through a proxy that can drop their connections.
	UseBridge bool
}

// Cluster is a group of server processes.
type Cluster struct {
	Members []*Member
	config  *ClusterConfig
	created int
	network *network
}

// GRPCAPI holds the stubs of one connection. The framework's ToGRPC fills it by position.
type GRPCAPI struct {
	Cluster     pb.ClusterClient
	KV          pb.KVClient
	Lease       pb.LeaseClient
	Watch       pb.WatchClient
	Maintenance pb.MaintenanceClient
	Auth        pb.AuthClient
	Lock        v3lockpb.LockClient
	Election    v3electionpb.ElectionClient
}

// NewCluster starts a cluster, and returns when every member serves clients.
func NewCluster(t testutil.TB, config *ClusterConfig) *Cluster {
	c := &Cluster{config: config, network: newNetwork()}
	for range config.Size {
		c.Members = append(c.Members, c.MustNewMember(t))
	}
	for _, step := range []func(*Member) error{(*Member).start, (*Member).awaitReady} {
		for _, m := range c.Members {
			if err := step(m); err != nil {
				c.Terminate(t)
				t.Fatal(err)
			}
		}
	}
	for _, m := range c.Members {
		await(t, m.Name+" to know the client URLs of all members", func(ctx context.Context) bool {
			list, err := m.control.MemberList(ctx, clientv3.WithSerializable())
			return err == nil && !slices.ContainsFunc(list.Members, func(m *pb.Member) bool { return len(m.ClientURLs) == 0 })
		})
	}
	return c
}

// Terminate closes the members' clients and kills the members.
func (c *Cluster) Terminate(t testutil.TB) {
	for _, m := range c.Members {
		if m.Client != nil {
			m.Client.Close()
		}
	}
	for _, m := range c.Members {
		m.Terminate(t)
	}
}

func (c *Cluster) Client(i int) *clientv3.Client { return c.Members[i].Client }
func (c *Cluster) RandClient() *clientv3.Client  { return c.Client(rand.Intn(len(c.Members))) }

// TakeClient makes the caller responsible for closing a member's client.
func (c *Cluster) TakeClient(i int) { c.Members[i].Client = nil }

// ClusterClient returns a client of all members, which is closed when the test ends.
func (c *Cluster) ClusterClient(t testing.TB) (*clientv3.Client, error) {
	var endpoints []string
	for _, m := range c.Members {
		endpoints = append(endpoints, m.GRPCURL)
	}
	client, err := c.newClient(endpoints...)
	if err == nil {
		t.Cleanup(func() { client.Close() })
	}
	return client, err
}

func (c *Cluster) newClient(endpoints ...string) (client *clientv3.Client, err error) {
	config := clientv3.Config{
		Endpoints:          endpoints,
		MaxCallSendMsgSize: c.config.ClientMaxCallSendMsgSize,
		MaxCallRecvMsgSize: c.config.ClientMaxCallRecvMsgSize,
	}
	if c.config.ClientTLS != nil {
		if config.TLS, err = c.config.ClientTLS.ClientConfig(); err != nil {
			return nil, err
		}
	}
	return newClientV3(config)
}

// WaitLeader returns the index of the leader once all running members follow it.
func (c *Cluster) WaitLeader(t testing.TB) int { return c.WaitMembersForLeader(t, c.Members) }

// WaitMembersForLeader waits until the running ones among members follow one of them, and returns its index in members.
func (c *Cluster) WaitMembersForLeader(t testing.TB, members []*Member) (index int) {
	await(t, "a leader", func(ctx context.Context) bool {
		var leaders []types.ID
		for _, m := range members {
			if m.running() {
				leaders = append(leaders, m.leader(ctx))
			}
		}
		if leaders = slices.Compact(leaders); len(leaders) != 1 {
			return false
		}
		index = slices.IndexFunc(members, func(m *Member) bool { return m.running() && m.id == leaders[0] })
		return index >= 0
	})
	return index
}

// InitializeMemberWithResponse prepares a member that has been added for its first start.
func (c *Cluster) InitializeMemberWithResponse(_ testutil.TB, m *Member, _ *clientv3.MemberAddResponse) {
	m.joining = true
	c.Members = append(c.Members, m)
}

// AddAndLaunchLearnerMember adds a learner, and returns when it serves clients.
func (c *Cluster) AddAndLaunchLearnerMember(t testutil.TB) {
	m := c.MustNewMember(t)
	response, err := c.Client(0).MemberAddAsLearner(context.Background(), m.PeerURLs.StringSlice())
	if err == nil {
		c.InitializeMemberWithResponse(t, m, response)
		err = m.Launch()
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (c *Cluster) GetLearnerMembers() ([]*pb.Member, error) {
	list, err := c.Client(0).MemberList(context.Background())
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list.Members, func(m *pb.Member) bool { return !m.IsLearner }), nil
}

func (c *Cluster) hasQuorum() bool {
	running := 0
	for _, m := range c.Members {
		if m.running() {
			running++
		}
	}
	return running > len(c.Members)/2
}

// MakeSingleNodeClients returns a thread-safe factory of clients of the first member, which it adds to clients.
func MakeSingleNodeClients(t testutil.TB, c *Cluster, clients *[]*clientv3.Client) func() *clientv3.Client {
	return clientFactory(t, c.Members[:1], clients)
}

// MakeMultiNodeClients is like MakeSingleNodeClients, but chooses a random member for each client.
func MakeMultiNodeClients(t testutil.TB, c *Cluster, clients *[]*clientv3.Client) func() *clientv3.Client {
	return clientFactory(t, c.Members, clients)
}

func clientFactory(t testutil.TB, members []*Member, clients *[]*clientv3.Client) func() *clientv3.Client {
	var lock sync.Mutex
	return func() *clientv3.Client {
		m := members[rand.Intn(len(members))]
		client, err := m.cluster.newClient(m.GRPCURL)
		if err != nil {
			t.Fatal(err)
		}
		lock.Lock()
		defer lock.Unlock()
		*clients = append(*clients, client)
		return client
	}
}

func CloseClients(t testutil.TB, clients []*clientv3.Client) {
	for _, client := range clients {
		if err := client.Close(); err != nil {
			t.Error(err)
		}
	}
}

// WaitClientV3 waits until a linearizable read succeeds.
func WaitClientV3(t testutil.TB, kv clientv3.KV) { awaitRead(t, kv) }

func awaitRead(t testutil.TB, kv clientv3.KV, options ...clientv3.OpOption) {
	await(t, "a successful read", func(ctx context.Context) bool {
		_, err := kv.Get(ctx, "absent", options...)
		return err == nil
	})
}

// await fails the test unless the condition becomes true within waitTimeout.
func await(t testutil.TB, what string, condition func(context.Context) bool) {
	if err := poll(what, condition); err != nil {
		t.Fatal(err)
	}
}

func poll(what string, condition func(context.Context) bool) error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	for !condition(ctx) {
		select {
		case <-ctx.Done():
			return fmt.Errorf("waited %v for %s", waitTimeout, what)
		case <-time.After(20 * time.Millisecond):
		}
	}
	return nil
}
