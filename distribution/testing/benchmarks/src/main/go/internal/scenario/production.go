package scenario

import (
	"context"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/cluster"
	"benchmarks/internal/load"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
	"benchmarks/internal/report"
)

const (
	podPrefix = "/registry/pods/"
	markerKey = "marker" // a key outside podPrefix

	minPodBytes   = 2048
	podSizeSpread = 4096
	podCallers    = 50
	pageSize      = 500
	watchHistory  = 20_000 // revisions

	// Phases with fewer requests are reported without a p99.
	minRequestsForP99 = 100
)

// Production measures the phases of a Kubernetes-style workload, with mutual TLS for clients and peers.
type Production struct {
	Objects    int           // of 2 to 6 kB
	SettleTime time.Duration // between the start of the cluster and the first request
}

// NewProduction returns the published configuration.
func NewProduction() *Production { return &Production{Objects: 60_000, SettleTime: 3 * time.Second} }

func (p *Production) measure(config cluster.Config, record recorder) {
	certificate := cluster.NewCertificate(config.Dir)
	config.ClientTLS, config.PeerTLS = certificate, certificate
	c := cluster.Start(config, clusterSize)
	defer c.Stop()
	time.Sleep(p.SettleTime)

	ctx, cancel := context.WithTimeout(background, time.Hour)
	defer cancel()
	w := &podWorkload{ctx: ctx, cluster: c, client: c.NewClient(), record: record, objects: p.Objects, noise: newNoise(1 << 20)}
	defer w.client.Close()
	w.run()

	record("per member", report.PeakRSS, c.Processes().Mean((*process.Process).PeakResidentMiB))
	record("per member", report.DiskWrites, c.Processes().Mean((*process.Process).WrittenMiB))
}

// newNoise returns incompressible data for values. The data is the same in every run.
func newNoise(size int) []byte {
	noise := make([]byte, size)
	must.Get(rand.NewChaCha8([32]byte{}).Read(noise))
	return noise
}

// A podWorkload writes and reads objects as kube-apiserver does.
type podWorkload struct {
	ctx     context.Context
	cluster *cluster.Cluster
	client  *clientv3.Client
	record  recorder
	objects int
	noise   []byte
}

func (w *podWorkload) run() {
	half := (w.objects + 1) / 2
	first := w.putMarker()
	w.phase("new connection", 100, 4, w.connect)
	w.phase("create", w.objects, podCallers, w.create)

	stopWatcher := w.startWatcher()
	w.phase("read-modify-write", half, podCallers, w.update)
	stopWatcher()

	w.phase("get", half, podCallers, func(int) { w.get(rand.IntN(w.objects)) })
	last := w.putMarker()
	w.phase("paginated list", 3, 1, func(int) { w.listPages(last - 1) })
	w.phase("unpaginated list", 2, 1, func(int) { w.list() })
	w.phase("watch history", 1, 1, func(int) { w.watchRevisions(max(first+1, last-watchHistory), last-1) })
	w.phase("snapshot", 1, 1, func(int) { w.snapshot() })
	w.phase("compaction", 1, 1, func(int) { w.compact(last) })
}

// phase measures the requests 0 to count-1 from a number of concurrent callers.
func (w *podWorkload) phase(name string, count, callers int, request func(i int)) {
	members := w.cluster.Processes()
	cpuBefore := members.CPUTime()
	start := time.Now()
	latencies := load.Parallel(count, callers, request)
	w.record(name, report.Millis, report.InMillis(time.Since(start)))
	w.record(name, report.ServerCPU, report.InMillis(members.CPUTime()-cpuBefore))
	if count >= minRequestsForP99 {
		w.record(name, report.P99, report.InMicros(latencies.Percentile(99)))
	}
}

// putMarker writes a key outside the prefix and returns its revision.
func (w *podWorkload) putMarker() int64 {
	return must.Get(w.client.Put(w.ctx, markerKey, "")).Header.Revision
}

func (w *podWorkload) connect(int) {
	client := w.cluster.NewClient()
	defer client.Close()
	must.Get(client.Get(w.ctx, markerKey))
}

func (w *podWorkload) create(i int) {
	key := podKey(i)
	response := must.Get(w.client.Txn(w.ctx).
		If(clientv3.Compare(clientv3.ModRevision(key), "=", 0)).
		Then(clientv3.OpPut(key, w.value(i))).
		Commit())
	if !response.Succeeded {
		log.Fatalf("key %s already exists", key)
	}
}

// update replaces a random object as kube-apiserver does, but does not retry after a conflict.
func (w *podWorkload) update(i int) {
	object := rand.IntN(w.objects)
	key := podKey(object)
	must.Get(w.client.Txn(w.ctx).
		If(clientv3.Compare(clientv3.ModRevision(key), "=", w.get(object))).
		Then(clientv3.OpPut(key, w.value(i))).
		Else(clientv3.OpGet(key)).
		Commit())
}

// get reads an object and returns its modification revision.
func (w *podWorkload) get(object int) int64 {
	response := must.Get(w.client.Get(w.ctx, podKey(object)))
	expect("keys", len(response.Kvs), 1)
	return response.Kvs[0].ModRevision
}

// startWatcher receives the events of all objects until the returned function is called.
func (w *podWorkload) startWatcher() context.CancelFunc {
	ctx, cancel := context.WithCancel(w.ctx)
	go func() {
		for range w.client.Watch(ctx, podPrefix, clientv3.WithPrefix(), clientv3.WithPrevKV()) {
		}
		if ctx.Err() == nil {
			log.Fatal("the server canceled the watch")
		}
	}()
	return cancel
}

func (w *podWorkload) listPages(revision int64) {
	end := clientv3.GetPrefixRangeEnd(podPrefix)
	remaining := w.objects
	for start, more := podPrefix, true; more; {
		page := must.Get(w.client.Get(w.ctx, start,
			clientv3.WithRange(end), clientv3.WithLimit(pageSize), clientv3.WithRev(revision)))
		expect("remaining keys", int(page.Count), remaining)
		remaining -= len(page.Kvs)
		start, more = string(page.Kvs[len(page.Kvs)-1].Key)+"\x00", page.More
	}
	expect("keys after the last page", remaining, 0)
}

func (w *podWorkload) list() {
	expect("keys", len(must.Get(w.client.Get(w.ctx, podPrefix, clientv3.WithPrefix())).Kvs), w.objects)
}

// watchRevisions receives the events from one revision to another, inclusive. Each revision has one event.
func (w *podWorkload) watchRevisions(from, to int64) {
	ctx, cancel := context.WithCancel(w.ctx)
	defer cancel()
	events := 0
	for response := range w.client.Watch(ctx, podPrefix, clientv3.WithPrefix(), clientv3.WithRev(from)) {
		events += len(response.Events)
		if n := len(response.Events); n > 0 && response.Events[n-1].Kv.ModRevision >= to {
			break
		}
	}
	expect("events", events, int(to-from+1))
}

func (w *podWorkload) snapshot() {
	stream := must.Get(w.client.SnapshotWithVersion(w.ctx)).Snapshot
	defer stream.Close()
	if size := must.Get(io.Copy(io.Discard, stream)); size < int64(w.objects)*minPodBytes {
		log.Fatalf("the snapshot has only %d bytes", size)
	}
}

func (w *podWorkload) compact(revision int64) {
	must.Get(w.client.Compact(w.ctx, revision, clientv3.WithCompactPhysical()))
}

// podKey scatters consecutive objects over 200 namespaces, so that key order differs from revision order.
func podKey(i int) string {
	return fmt.Sprintf("%sns-%03d/web-%08x", podPrefix, i%200, uint32(i)*2654435761)
}

func (w *podWorkload) value(i int) string {
	offset := i * 131 % (len(w.noise) - minPodBytes - podSizeSpread)
	return string(w.noise[offset : offset+minPodBytes+i%podSizeSpread])
}
