// The client of the production benchmark: a Kubernetes-style workload that uses etcd's Go client over mutual TLS.
//
// After each phase it prints a line with the phase's name, its duration and the latencies of its operations in
// nanoseconds, separated by tabs. It then waits for a line on standard input, so that the caller can sample the
// servers' resource usage. Any failed request or incomplete response ends the program with status 1.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"benchmarks/internal/must"
)

const (
	prefix        = "/registry/pods/"
	markerKey     = "marker"
	minValueBytes = 2048
	valueSpread   = 4096
	concurrency   = 50
	pageSize      = 500
	watchHistory  = 20_000 // revisions
	timeLimit     = time.Hour
)

type workload struct {
	ctx     context.Context
	config  clientv3.Config
	client  *clientv3.Client
	objects int
	noise   []byte // incompressible data for values
}

func main() {
	endpoints := flag.String("endpoints", "", "comma-separated client URLs")
	cert := flag.String("cert", "", "self-signed certificate of the client and the servers")
	key := flag.String("key", "", "private key of the certificate")
	objects := flag.Int("objects", 60_000, "number of objects")
	flag.Parse()

	ctx, cancel := context.WithTimeout(context.Background(), timeLimit)
	defer cancel()
	tls := must.Get(transport.TLSInfo{CertFile: *cert, KeyFile: *key, TrustedCAFile: *cert}.ClientConfig())
	config := clientv3.Config{Endpoints: strings.Split(*endpoints, ","), TLS: tls, Logger: zap.NewNop()}
	w := &workload{ctx, config, must.Get(clientv3.New(config)), *objects, make([]byte, 1<<20)}
	must.Get(rand.NewChaCha8([32]byte{}).Read(w.noise))
	w.run()
}

func (w *workload) run() {
	first := w.putMarker()
	measure("new connection", 100, 4, w.connect)
	measure("create", w.objects, concurrency, w.create)

	stopWatcher := w.startWatcher()
	measure("read-modify-write", (w.objects+1)/2, concurrency, w.update)
	stopWatcher()

	measure("get", (w.objects+1)/2, concurrency, func(int) { w.get(rand.IntN(w.objects)) })
	last := w.putMarker()
	measure("paginated list", 3, 1, func(int) { w.listPages(last - 1) })
	measure("unpaginated list", 2, 1, func(int) { w.list() })
	measure("watch history", 1, 1, func(int) { w.watchRevisions(max(first+1, last-watchHistory), last-1) })
	measure("snapshot", 1, 1, func(int) { w.snapshot() })
	measure("compaction", 1, 1, func(int) { must.Get(w.client.Compact(w.ctx, last, clientv3.WithCompactPhysical())) })
}

// putMarker writes a key outside the prefix and returns its revision.
func (w *workload) putMarker() int64 {
	return must.Get(w.client.Put(w.ctx, markerKey, "")).Header.Revision
}

func (w *workload) connect(int) {
	client := must.Get(clientv3.New(w.config))
	defer client.Close()
	must.Get(client.Get(w.ctx, markerKey))
}

func (w *workload) create(i int) {
	key := objectKey(i)
	response := must.Get(w.client.Txn(w.ctx).
		If(clientv3.Compare(clientv3.ModRevision(key), "=", 0)).
		Then(clientv3.OpPut(key, w.value(i))).
		Commit())
	if !response.Succeeded {
		log.Fatalf("key %s already exists", key)
	}
}

// update replaces a random object as kube-apiserver does, but does not retry after a conflict.
func (w *workload) update(i int) {
	object := rand.IntN(w.objects)
	key := objectKey(object)
	must.Get(w.client.Txn(w.ctx).
		If(clientv3.Compare(clientv3.ModRevision(key), "=", w.get(object))).
		Then(clientv3.OpPut(key, w.value(i))).
		Else(clientv3.OpGet(key)).
		Commit())
}

// get reads an object and returns its modification revision.
func (w *workload) get(object int) int64 {
	response := must.Get(w.client.Get(w.ctx, objectKey(object)))
	expect("keys", len(response.Kvs), 1)
	return response.Kvs[0].ModRevision
}

// startWatcher receives the events of all objects until the returned function is called.
func (w *workload) startWatcher() context.CancelFunc {
	ctx, cancel := context.WithCancel(w.ctx)
	go func() {
		for range w.client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithPrevKV()) {
		}
		if ctx.Err() == nil {
			log.Fatal("the server canceled the watch")
		}
	}()
	return cancel
}

func (w *workload) listPages(revision int64) {
	end := clientv3.GetPrefixRangeEnd(prefix)
	remaining := w.objects
	for start, more := prefix, true; more; {
		page := must.Get(w.client.Get(w.ctx, start,
			clientv3.WithRange(end), clientv3.WithLimit(pageSize), clientv3.WithRev(revision)))
		expect("remaining keys", int(page.Count), remaining)
		remaining -= len(page.Kvs)
		start, more = string(page.Kvs[len(page.Kvs)-1].Key)+"\x00", page.More
	}
	expect("keys after the last page", remaining, 0)
}

func (w *workload) list() {
	expect("keys", len(must.Get(w.client.Get(w.ctx, prefix, clientv3.WithPrefix())).Kvs), w.objects)
}

// watchRevisions receives the events from one revision to another, inclusive. Each revision has one event.
func (w *workload) watchRevisions(from, to int64) {
	ctx, cancel := context.WithCancel(w.ctx)
	defer cancel()
	events := 0
	for response := range w.client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(from)) {
		events += len(response.Events)
		if n := len(response.Events); n > 0 && response.Events[n-1].Kv.ModRevision >= to {
			break
		}
	}
	expect("events", events, int(to-from+1))
}

func (w *workload) snapshot() {
	stream := must.Get(w.client.SnapshotWithVersion(w.ctx)).Snapshot
	defer stream.Close()
	if size := must.Get(io.Copy(io.Discard, stream)); size < int64(w.objects)*minValueBytes {
		log.Fatalf("the snapshot has only %d bytes", size)
	}
}

// objectKey scatters consecutive objects over 200 namespaces, so that key order differs from revision order.
func objectKey(i int) string {
	return fmt.Sprintf("%sns-%03d/web-%08x", prefix, i%200, uint32(i)*2654435761)
}

func (w *workload) value(i int) string {
	offset := i * 131 % (len(w.noise) - minValueBytes - valueSpread)
	return string(w.noise[offset : offset+minValueBytes+i%valueSpread])
}

// measure runs operations 0 to count-1 on a number of goroutines, and reports the phase.
func measure(name string, count, goroutines int, operation func(i int)) {
	latencies := make([]time.Duration, count)
	var next atomic.Int64
	var group sync.WaitGroup
	start := time.Now()
	for range goroutines {
		group.Go(func() {
			for i := int(next.Add(1)) - 1; i < count; i = int(next.Add(1)) - 1 {
				begin := time.Now()
				operation(i)
				latencies[i] = time.Since(begin)
			}
		})
	}
	group.Wait()
	duration := time.Since(start)

	out := bufio.NewWriter(os.Stdout)
	fmt.Fprintf(out, "%s\t%d", name, duration)
	for _, latency := range latencies {
		fmt.Fprintf(out, "\t%d", latency)
	}
	fmt.Fprintln(out)
	if err := out.Flush(); err != nil {
		log.Fatal(err)
	}
	must.Get(os.Stdin.Read(make([]byte, 1)))
}

func expect(what string, actual, expected int) {
	if actual != expected {
		log.Fatalf("expected %d %s, but got %d", expected, what, actual)
	}
}
