// Package cluster starts and stops the members of Quorate or etcd, and connects etcd's Go client to them. Every error
// is fatal.
package cluster

import (
	"cmp"
	"fmt"
	"net"
	"strings"
	"syscall"

	"benchmarks/internal/delay"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

// A Config describes a cluster. The zero values of the optional fields mean no TLS and no delays.
type Config struct {
	Executable string   // a program that accepts etcd's flags
	Dir        string   // an existing directory for the members' data and logs
	Flags      []string // additional flags of every member
	Env        []string // additional environment variables of every member, as NAME=VALUE
	Host       string   // a loopback address; Localhost by default

	ClientTLS *Certificate // requires mutual TLS from clients
	PeerTLS   *Certificate // requires mutual TLS from peers

	RTT        *delay.Delay // the round-trip time between any two members
	FsyncDelay *delay.Delay // the time that is added to every fsync
}

// A Cluster is a set of members that run the same executable.
type Cluster struct {
	Members []*Member

	config Config
	relays []net.Listener
}

// New returns a cluster whose members have not been started.
func New(config Config, size int) *Cluster {
	config.Host = cmp.Or(config.Host, Localhost)
	c := &Cluster{config: config}
	for i := range size {
		c.Add(fmt.Sprint("m", i))
	}
	return c
}

// Start starts a new cluster, and waits until it is ready.
func Start(config Config, size int) *Cluster {
	c := New(config, size)
	c.Start()
	return c
}

// Add appends a member to Members, and returns it. It neither starts the member nor tells the other members about it.
func (c *Cluster) Add(name string) *Member {
	clientAddress, peerAddress := FreeAddress(c.config.Host), FreeAddress(c.config.Host)
	m := &Member{
		Name:          name,
		ClientURL:     url(clientAddress, c.config.ClientTLS),
		PeerURL:       url(peerAddress, c.config.PeerTLS),
		cluster:       c,
		clientAddress: clientAddress,
	}
	m.listenPeerURL = m.PeerURL
	if c.config.RTT != nil {
		relay := must.Get(net.Listen("tcp", FreeAddress(c.config.Host)))
		c.relays = append(c.relays, relay)
		go delay.Relay(relay, peerAddress, c.config.RTT)
		m.PeerURL = url(relay.Addr().String(), c.config.PeerTLS)
	}
	c.Members = append(c.Members, m)
	return m
}

func url(address string, certificate *Certificate) string {
	if certificate == nil {
		return "http://" + address
	}
	return "https://" + address
}

// Start starts all members for the first time, and waits until each has logged that it is ready. It sends no request,
// so that a benchmark can measure the first ones.
func (c *Cluster) Start() {
	for _, m := range c.Members {
		m.Start()
	}
	for _, m := range c.Members {
		m.awaitReadyMessage()
	}
}

// Stop kills all members that are still running.
func (c *Cluster) Stop() {
	for _, m := range c.Members {
		m.Stop(syscall.SIGKILL)
	}
	for _, relay := range c.relays {
		must.Succeed(relay.Close())
	}
}

// ClientURLs returns the client URLs of all members.
func (c *Cluster) ClientURLs() (urls []string) {
	for _, m := range c.Members {
		urls = append(urls, m.ClientURL)
	}
	return urls
}

// Processes returns the current processes of all members.
func (c *Cluster) Processes() (group process.Group) {
	for _, m := range c.Members {
		group = append(group, m.Process)
	}
	return group
}

// initialCluster returns the value of --initial-cluster.
func (c *Cluster) initialCluster() string {
	var peers []string
	for _, m := range c.Members {
		peers = append(peers, m.Name+"="+m.PeerURL)
	}
	return strings.Join(peers, ",")
}
