package cluster

import (
	"bytes"
	"context"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

const (
	readyMessage = "ready to serve client requests"
	pollInterval = 20 * time.Millisecond
	startTimeout = 10 * time.Minute
)

// A Member is a server that keeps its addresses and its data across restarts.
type Member struct {
	*process.Process // set by Start
	*clientv3.Client // set by Connect and AwaitRead, and closed by Stop

	Name, ClientURL, PeerURL string
	Flags                    []string // additional flags of this member

	cluster       *Cluster
	clientAddress string
	listenPeerURL string // differs from PeerURL if the peers reach the member through a relay
}

// DataDir returns the member's data directory.
func (m *Member) DataDir() string { return filepath.Join(m.cluster.config.Dir, m.Name) }

func (m *Member) logPath() string { return m.DataDir() + ".log" }

// Start starts the member's process, and returns without waiting for it.
func (m *Member) Start() {
	config := m.cluster.config
	identity := []string{
		"--name=" + m.Name,
		"--data-dir=" + m.DataDir(),
		"--listen-client-urls=" + m.ClientURL,
		"--advertise-client-urls=" + m.ClientURL,
		"--listen-peer-urls=" + m.listenPeerURL,
		"--initial-advertise-peer-urls=" + m.PeerURL,
		"--initial-cluster=" + m.cluster.initialCluster(),
	}
	flags := slices.Concat(identity, config.ClientTLS.flags("--"), config.PeerTLS.flags("--peer-"), m.Flags, config.Flags)
	var prepareThread func()
	if config.FsyncDelay != nil {
		prepareThread = config.FsyncDelay.AddToSyncs
	}
	command := exec.Command(config.Executable, flags...)
	command.Env = append(os.Environ(), config.Env...)
	m.Process = process.Start(command, m.logPath(), prepareThread)
}

// Stop closes the member's client, sends a signal to its process, and waits for the process to exit.
func (m *Member) Stop(signal syscall.Signal) {
	if m.Client != nil {
		m.Client.Close()
		m.Client = nil
	}
	m.Process.Stop(signal)
}

// Connect gives the member its client.
func (m *Member) Connect() { m.Client = m.NewClient() }

// AwaitRead connects to the member, and returns when the member has answered a read of a key.
func (m *Member) AwaitRead(key string, options ...clientv3.OpOption) {
	// A refused connection would make the client back off for a second or more.
	m.await("accepted a connection", func() bool {
		probe, err := net.Dial("tcp", m.clientAddress)
		if err == nil {
			probe.Close()
		}
		return err == nil
	})
	m.Connect()
	m.await("answered a read", func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, err := m.Get(ctx, key, options...)
		return err == nil
	})
}

func (m *Member) awaitReadyMessage() {
	m.await("logged that it is ready", func() bool {
		return bytes.Contains(must.Get(os.ReadFile(m.logPath())), []byte(readyMessage))
	})
}

func (m *Member) await(event string, hasHappened func() bool) {
	deadline := time.Now().Add(startTimeout)
	for !hasHappened() {
		if time.Now().After(deadline) {
			log.Fatalf("%s has not %s within %v; see %s", m.Name, event, startTimeout, m.logPath())
		}
		time.Sleep(pollInterval)
	}
}
