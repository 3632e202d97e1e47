package scenario

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/cluster"
	"benchmarks/internal/load"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
	"benchmarks/internal/report"
)

const (
	interfaceValueBytes = 100
	interfaceCallers    = 50
	interfaceTimeLimit  = 10 * time.Minute

	// The large store has several prefixes of the same size. A large range reads the first.
	storePrefixes = 10
	largePrefix   = "/keys/0/"

	fanOutConnections = 10
	fanOutPuts        = 10

	// commandPause limits the runs of a fast command, because each restore leaves a data directory.
	commandPause = 200 * time.Millisecond
)

// Interfaces measures the tools, the JSON API, the gRPC proxy, watches and leases of one member, each with a small and a
// large input. The tools are those next to the server's executable.
type Interfaces struct {
	Few, Many int           // watchers and leases; Many is also the number of keys in a large range
	Duration  time.Duration // for which a request or a command is repeated
}

// NewInterfaces returns the published configuration.
func NewInterfaces() *Interfaces {
	return &Interfaces{Few: 100, Many: 10_000, Duration: 1500 * time.Millisecond}
}

type interfacesRun struct {
	*Interfaces
	*scaleRun
	config cluster.Config
}

func (s *Interfaces) measure(config cluster.Config, record recorder) {
	defer failAfter(interfaceTimeLimit).Stop()
	r := interfacesRun{s, (&Scale{ValueBytes: interfaceValueBytes}).start(config, record), config}
	defer r.cluster.Stop()

	// The number of repetitions differs between servers, so the snapshots must precede all repeated writes.
	r.writeStore(1)
	r.tools("small", 1)
	r.writeStore(storePrefixes * s.Many)
	r.tools("large", s.Many)
	r.jsonAPI()
	r.proxy()
	r.fanOut("small", s.Few)
	r.fanOut("large", s.Many)
	r.leases("small", s.Few)
	r.leases("large", s.Many)
}

func storeKey(i int) string { return fmt.Sprintf("/keys/%d/%06d", i%storePrefixes, i) }

func (r interfacesRun) writeStore(keys int) {
	r.putAll(keys, 100, func(i int) clientv3.Op { return clientv3.OpPut(storeKey(i), r.value(i)) })
}

// repeated records the latencies of a request that is sent again as soon as it has returned.
func (record recorder) repeated(operation string, duration time.Duration, request func()) {
	record.latencies(operation, load.Saturate(1, duration, func(int) { request() }))
}

// tools measures commands from their start to their exit.
func (r interfacesRun) tools(size string, keysInPrefix int) {
	measure := func(operation string, command func()) {
		r.record.latencies(operation+", "+size, load.ClosedLoop(commandPause, r.Duration, command))
	}
	run := func(tool string, arguments ...string) string {
		return must.Get(process.Run(filepath.Join(filepath.Dir(r.config.Executable), tool), arguments...))
	}
	endpoints, snapshot := "--endpoints="+r.member.ClientURL, filepath.Join(r.config.Dir, size+".db")
	measure("etcdctl get", func() {
		expect("keys", strings.Count(run("etcdctl", endpoints, "get", "--prefix", largePrefix), largePrefix), keysInPrefix)
	})
	measure("snapshot save", func() { run("etcdctl", endpoints, "snapshot", "save", snapshot) })
	measure("snapshot status", func() { run("etcdutl", "snapshot", "status", snapshot) })
	measure("snapshot restore", func() {
		dataDir := filepath.Join(must.Get(os.MkdirTemp(r.config.Dir, "restored-")), "data")
		run("etcdutl", "snapshot", "restore", snapshot, "--data-dir="+dataDir)
	})
}

func (r interfacesRun) proxy() {
	proxy := r.member.StartProxy()
	defer proxy.Stop(syscall.SIGKILL)
	proxy.AwaitRead(storeKey(0))
	r.record.repeated("proxy, small", r.Duration, func() {
		expect("key", len(must.Get(proxy.Get(background, storeKey(0))).Kvs), 1)
	})
	r.record.repeated("proxy, large", r.Duration, func() {
		expect("keys", len(must.Get(proxy.Get(background, largePrefix, clientv3.WithPrefix())).Kvs), r.Many)
	})
}

// fanOut measures the time from the start of a put until all watchers of its key have the event.
func (r interfacesRun) fanOut(size string, watchers int) {
	key := "/watched/" + size
	ctx, cancel := context.WithCancel(background)
	defer cancel()
	clients := make([]*clientv3.Client, fanOutConnections)
	for i := range clients {
		clients[i] = r.member.NewClient()
		defer clients[i].Close()
	}
	var undelivered sync.WaitGroup
	load.Parallel(watchers, len(clients), func(i int) {
		responses := clients[i%len(clients)].Watch(ctx, key, clientv3.WithCreatedNotify())
		created := <-responses
		must.Succeed(created.Err())
		go func() {
			for response := range responses {
				undelivered.Add(-len(response.Events))
			}
		}()
	})
	r.record.latencies("fan-out, "+size, load.Parallel(fanOutPuts, 1, func(i int) {
		undelivered.Add(watchers)
		must.Get(r.member.Put(background, key, r.value(i)))
		undelivered.Wait()
	}))
}

// leases measures the time to grant, to renew and to revoke a number of leases.
func (r interfacesRun) leases(size string, count int) {
	measure := func(operation string, request func(i int)) {
		elapsed := load.Timed(func() { load.Parallel(count, interfaceCallers, request) })
		r.record(operation+", "+size, report.Millis, report.InMillis(elapsed))
	}
	ids := make([]clientv3.LeaseID, count)
	measure("grant", func(i int) { ids[i] = must.Get(r.member.Grant(background, int64(interfaceTimeLimit.Seconds()))).ID })
	measure("renew", func(i int) { must.Get(r.member.KeepAliveOnce(background, ids[i])) })
	measure("revoke", func(i int) { must.Get(r.member.Revoke(background, ids[i])) })
}
