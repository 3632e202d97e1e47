package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"benchmarks/internal/link"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

// A member is a server process, and a client next to it.
type member struct {
	*clientv3.Client
	*process.Process
	name                        string
	id                          uint64
	clientPort, peerPort, relay net.Listener
}

// A cluster has three voters at one site, and its replicas at another.
type cluster struct {
	executable, dir string
	voters          []*member // The leader is the first.
	short, long     link.Link
	mutex           sync.Mutex // guards replicas against the relays
	replicas        []*member
}

func startCluster(executable string) *cluster {
	c := &cluster{executable: executable, dir: must.Get(os.MkdirTemp(*dir, "replicas"))}
	c.short.RTT.Set(*voterRTT)
	c.long.RTT.Set(*replicaRTT)
	for i := range 3 {
		c.voters = append(c.voters, newMember(fmt.Sprint("voter", i)))
	}
	for _, m := range c.voters {
		c.start(m, func(in net.Conn) *link.Link {
			if c.isFromReplica(in) {
				return &c.long
			}
			return &c.short
		})
	}
	for _, m := range c.voters {
		m.awaitReady()
	}
	i := slices.IndexFunc(c.voters, func(m *member) bool { s := m.status(); return s.Header.MemberId == s.Leader })
	c.voters[0], c.voters[i] = c.voters[i], c.voters[0]
	return c
}

func newMember(name string) *member {
	return &member{name: name, clientPort: link.Listen(), peerPort: link.Listen(), relay: link.Listen()}
}

func (c *cluster) start(m *member, route func(net.Conn) *link.Link, flags ...string) {
	var peers []string
	for _, peer := range slices.Concat(c.voters, c.replicas) {
		peers = append(peers, peer.name+"="+link.URL(peer.relay))
	}
	// The ports were reserved until now, so that they differ.
	must.Succeed(m.clientPort.Close())
	must.Succeed(m.peerPort.Close())
	go link.Relay(m.relay, m.peerPort.Addr(), route)
	m.Client = connect(m.clientPort)
	m.Process = process.Start(filepath.Join(c.dir, m.name+".log"), c.executable, append(flags,
		"--name", m.name, "--data-dir", filepath.Join(c.dir, m.name), "--max-learners=8",
		"--listen-client-urls", link.URL(m.clientPort), "--advertise-client-urls", link.URL(m.clientPort),
		"--listen-peer-urls", link.URL(m.peerPort), "--initial-advertise-peer-urls", link.URL(m.relay),
		"--initial-cluster", strings.Join(peers, ","))...)
}

func (c *cluster) addReplica() *member {
	m := newMember(fmt.Sprint("replica", len(c.replicas)))
	// A member is added only after the voters have been connected for five seconds.
	retry(func() error {
		response, err := c.voters[0].MemberAddAsLearner(ctx, []string{link.URL(m.relay)})
		if err == nil {
			m.id = response.Member.ID
		}
		return err
	})
	c.mutex.Lock()
	c.replicas = append(c.replicas, m)
	c.start(m, func(net.Conn) *link.Link { return &c.long }, "--replica", "--initial-cluster-state=existing")
	c.mutex.Unlock()
	m.awaitReady()
	return m
}

func (c *cluster) removeReplicas() {
	c.mutex.Lock()
	replicas := c.replicas
	c.replicas = nil
	c.mutex.Unlock()
	for _, m := range replicas {
		m.Stop(syscall.SIGKILL)
		must.Get(c.voters[0].MemberRemove(ctx, m.id))
	}
}

func (c *cluster) stop() {
	c.removeReplicas()
	for _, m := range c.voters {
		m.Stop(syscall.SIGKILL)
	}
	must.Succeed(os.RemoveAll(c.dir))
}

// isFromReplica finds the process at the other end of a loopback connection.
func (c *cluster) isFromReplica(in net.Conn) bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return slices.ContainsFunc(c.replicas, func(m *member) bool { return m.HasLocalPort(in.RemoteAddr().(*net.TCPAddr).Port) })
}

func connect(port net.Listener) *clientv3.Client {
	return must.Get(clientv3.New(clientv3.Config{Endpoints: []string{link.URL(port)}, Logger: zap.NewNop()}))
}

func (m *member) awaitReady() {
	retry(func() error { _, err := m.Get(ctx, "/"); return err })
}

func (m *member) status() *clientv3.StatusResponse { return must.Get(m.Status(ctx, m.Endpoints()[0])) }

func retry(attempt func() error) {
	for attempt() != nil {
		time.Sleep(100 * time.Millisecond)
	}
}
