package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"golang.org/x/sys/unix"

	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

// A member is a server process and a client of it.
type member struct {
	*clientv3.Client
	*process.Process
	name, clientURL, peerURL string
}

// newMember chooses free ports, or those of an earlier run in the same directory.
func newMember(name string) *member {
	file := filepath.Join(*dir, name+".urls")
	urls, err := os.ReadFile(file)
	if err != nil {
		for range 2 {
			listener := must.Get(net.Listen("tcp", "127.0.0.1:0"))
			defer listener.Close()
			urls = fmt.Appendf(urls, "http://%s ", listener.Addr())
		}
		must.Succeed(os.WriteFile(file, urls, 0o600))
	}
	fields := strings.Fields(string(urls))
	return &member{name: name, clientURL: fields[0], peerURL: fields[1]}
}

func (m *member) dataDir() string { return filepath.Join(*dir, m.name) }

// start starts the process. The initial cluster includes this member.
func (m *member) start(initialCluster []*member, flags ...string) {
	var peers []string
	for _, peer := range initialCluster {
		peers = append(peers, peer.name+"="+peer.peerURL)
	}
	discovery := automaticFlags
	if discovery == nil {
		discovery = []string{"--initial-cluster", strings.Join(peers, ",")}
	}
	m.Client = nil
	m.Process = process.Start(m.dataDir()+".log", *server, slices.Concat([]string{
		"--name", m.name, "--data-dir", m.dataDir(), "--quota-backend-bytes", strconv.Itoa(64 << 30),
		"--listen-client-urls", m.clientURL, "--advertise-client-urls", m.clientURL,
		"--listen-peer-urls", m.peerURL, "--initial-advertise-peer-urls", m.peerURL,
	}, discovery, flags, flag.Args())...)
}

// awaitRead connects to the member, and returns when it has answered a read.
func (m *member) awaitRead(options ...clientv3.OpOption) {
	for ; ; time.Sleep(20 * time.Millisecond) {
		if m.Client == nil {
			// A refused connection would make the client back off for a second or more.
			probe, err := net.Dial("tcp", strings.TrimPrefix(m.clientURL, "http://"))
			if err != nil {
				continue
			}
			probe.Close()
			m.Client = m.connect()
		}
		limited, cancel := context.WithTimeout(ctx, time.Second)
		_, err := m.Get(limited, key(0), options...)
		cancel()
		if err == nil {
			return
		}
	}
}

func (m *member) connect() *clientv3.Client {
	return must.Get(clientv3.New(clientv3.Config{Endpoints: []string{m.clientURL}, Logger: zap.NewNop()}))
}

func (m *member) stop(signal syscall.Signal) {
	m.Close()
	m.Stop(signal)
}

// revision returns the current revision, which the member has then applied.
func (m *member) revision() int64 { return must.Get(m.Get(ctx, markerKey)).Header.Revision }

func (m *member) count(prefix string, options ...clientv3.OpOption) int {
	return int(must.Get(m.Get(ctx, prefix, append(options, clientv3.WithPrefix(), clientv3.WithCountOnly())...)).Count)
}

func (m *member) metric(name string) float64 {
	response := must.Get(http.Get(m.clientURL + "/metrics"))
	defer response.Body.Close()
	value, found := process.Sum(string(must.Get(io.ReadAll(response.Body))), name+" ")
	if !found {
		log.Fatalf("the member does not report %s", name)
	}
	return value
}

// evictFromPageCache evicts the files of a stopped member.
func (m *member) evictFromPageCache() {
	must.Succeed(filepath.WalkDir(m.dataDir(), func(path string, _ fs.DirEntry, err error) error {
		must.Succeed(err)
		file := must.Get(os.Open(path))
		defer file.Close()
		must.Succeed(file.Sync())
		return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
	}))
}
