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
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"golang.org/x/sys/unix"
)

// A member is a server process and a client of it.
type member struct {
	*clientv3.Client
	name, clientURL, peerURL string
	process                  *os.Process
	stopping                 atomic.Bool
	exited                   chan struct{}
}

// newMember chooses free ports, or those of an earlier run in the same directory.
func newMember(name string) *member {
	file := filepath.Join(*dir, name+".urls")
	urls, err := os.ReadFile(file)
	if err != nil {
		for range 2 {
			listener := must(net.Listen("tcp", "127.0.0.1:0"))
			defer listener.Close()
			urls = fmt.Appendf(urls, "http://%s ", listener.Addr())
		}
		check(os.WriteFile(file, urls, 0o600))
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
	command := exec.Command(*server, slices.Concat([]string{
		"--name", m.name, "--data-dir", m.dataDir(), "--quota-backend-bytes", strconv.Itoa(64 << 30),
		"--listen-client-urls", m.clientURL, "--advertise-client-urls", m.clientURL,
		"--listen-peer-urls", m.peerURL, "--initial-advertise-peer-urls", m.peerURL,
	}, discovery, flags, flag.Args())...)
	logFile := must(os.OpenFile(m.dataDir()+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600))
	defer logFile.Close()
	command.Stdout, command.Stderr = logFile, logFile
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(command.Start())
	m.Client, m.process, m.exited = nil, command.Process, make(chan struct{})
	go func() {
		// Clients would wait forever for a member that has crashed.
		if err := command.Wait(); !m.stopping.Swap(false) {
			log.Fatalf("member %s has exited (%v); see %s", m.name, err, logFile.Name())
		}
		close(m.exited)
	}()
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
	return must(clientv3.New(clientv3.Config{Endpoints: []string{m.clientURL}, Logger: zap.NewNop()}))
}

func (m *member) stop(signal syscall.Signal) {
	m.Close()
	m.stopping.Store(true)
	check(m.process.Signal(signal))
	<-m.exited
}

// revision returns the current revision, which the member has then applied.
func (m *member) revision() int64 { return must(m.Get(ctx, markerKey)).Header.Revision }

func (m *member) count(prefix string, options ...clientv3.OpOption) int {
	return int(must(m.Get(ctx, prefix, append(options, clientv3.WithPrefix(), clientv3.WithCountOnly())...)).Count)
}

func (m *member) procFile(name string) string { return fmt.Sprintf("/proc/%d/%s", m.process.Pid, name) }

func (m *member) proc(name string) string { return string(must(os.ReadFile(m.procFile(name)))) }

func (m *member) cpuMillis() float64 {
	fields := strings.Fields(m.proc("stat"))
	return float64(must(strconv.Atoi(fields[13]))+must(strconv.Atoi(fields[14]))) * 10
}

func (m *member) anonymousMiB() float64 { return numberAfter(m.proc("status"), "RssAnon:") / 1024 }

func (m *member) peakResidentMiB() float64 { return numberAfter(m.proc("status"), "VmHWM:") / 1024 }

func (m *member) resetPeakResident() { check(os.WriteFile(m.procFile("clear_refs"), []byte("5"), 0)) }

func (m *member) writtenMiB() float64 { return numberAfter(m.proc("io"), "write_bytes:") / mebibyte }

func (m *member) metric(name string) float64 {
	response := must(http.Get(m.clientURL + "/metrics"))
	defer response.Body.Close()
	return numberAfter(string(must(io.ReadAll(response.Body))), name+" ")
}

// numberAfter returns the number in the line that starts with a label.
func numberAfter(text, label string) float64 {
	_, rest, found := strings.Cut(text, "\n"+label)
	if !found {
		log.Fatalf("the member does not report %s", label)
	}
	return must(strconv.ParseFloat(strings.Fields(rest)[0], 64))
}

// evictFromPageCache evicts the files of a stopped member.
func (m *member) evictFromPageCache() {
	check(filepath.WalkDir(m.dataDir(), func(path string, _ fs.DirEntry, err error) error {
		check(err)
		file := must(os.Open(path))
		defer file.Close()
		check(file.Sync())
		return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
	}))
}
