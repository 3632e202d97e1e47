package main

import (
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"benchmarks/internal/must"
)

// write puts keys 0 to count-1, in transactions of at most 128 operations and 64 KiB of values.
func write(count int) {
	putAll(count, max(1, min(128, 65536 / *valueBytes)), func(i int) (string, string) { return key(i), value(i) })
}

// putAll puts entries 0 to count-1, in transactions of batch operations.
func putAll(count, batch int, entry func(i int) (key, value string)) {
	parallel((count+batch-1)/batch, 16, func(n int) {
		var puts []clientv3.Op
		for i := n * batch; i < min(count, (n+1)*batch); i++ {
			puts = append(puts, clientv3.OpPut(entry(i)))
		}
		retry(func() error {
			_, err := first.Txn(ctx).Then(puts...).Commit()
			return err
		})
	})
}

func requireLoaded() {
	if count := first.count(prefix); count < *keys {
		log.Fatalf("found %d of %d keys; run the load phase first", count, *keys)
	}
}

func load() {
	written := first.WrittenMiB()
	measure("load", func() { write(*keys) })
	report("load", "DISK_WRITES", first.WrittenMiB()-written)
	report("load", "ANONYMOUS", first.AnonymousMiB())
	requireLoaded()
}

// restart measures the time to the first linearizable read.
func restart(operation string) {
	first.start(cluster)
	measure(operation, func() { first.awaitRead() })
	time.Sleep(time.Second) // The JVM returns memory asynchronously.
	report(operation, "ANONYMOUS", first.AnonymousMiB())
}

func read() {
	requireLoaded()
	get := func(int) { expect("keys found", len(must.Get(first.Get(ctx, key(rand.IntN(*keys)))).Kvs), 1) }
	parallel(20_000, 16, get) // warm-up
	measure("5,000 gets", func() { parallel(5000, 1, get) })
	measure("count", func() { first.count(prefix) })
	measure("list of 20 pages", func() {
		start, end, revision := prefix, clientv3.GetPrefixRangeEnd(prefix), first.revision()
		for pages, more := 0, true; more && pages < 20; pages++ {
			page := must.Get(first.Get(ctx, start,
				clientv3.WithRange(end), clientv3.WithLimit(500), clientv3.WithRev(revision)))
			start, more = string(page.Kvs[len(page.Kvs)-1].Key)+"\x00", page.More
		}
	})
}

// list reads all keys and values in one response.
func list() {
	requireLoaded()
	first.ResetPeakResident()
	measureWithPuts("list", func() {
		response := must.Get(first.Get(ctx, prefix, clientv3.WithPrefix()))
		expect("keys listed", len(response.Kvs), *keys)
		for _, kv := range response.Kvs {
			expect("value size", len(kv.Value), *valueBytes)
		}
	})
	report("list", "PEAK_RSS", first.PeakResidentMiB())
}

// compact measures a compaction with much garbage, and what one costs regardless of its garbage.
func compact() {
	requireLoaded()
	physical := func() { must.Get(first.Compact(ctx, first.revision(), clientv3.WithCompactPhysical())) }
	before := first.revision()
	measure("update of 10%", func() { write(*keys / 10) })
	measure("count at an old revision", func() { first.count(prefix, clientv3.WithRev(before)) })
	measureWithPuts("compaction of 10%", physical)
	write(min(100, *keys))
	measureWithPuts("compaction of 100 versions", physical)
}

func snapshot() {
	file, restored := filepath.Join(*dir, "snapshot.db"), filepath.Join(*dir, "restored")
	defer os.Remove(file)
	defer os.RemoveAll(restored)
	measureWithPuts("snapshot save", func() {
		out := must.Get(os.Create(file))
		defer out.Close()
		must.Get(io.Copy(out, must.Get(first.SnapshotWithVersion(ctx)).Snapshot))
	})
	etcdutl, start := filepath.Join(filepath.Dir(*server), "etcdutl"), time.Now()
	if output, err := exec.Command(etcdutl, "snapshot", "restore", file, "--data-dir", restored).CombinedOutput(); err != nil {
		log.Fatalf("%s failed: %v\n%s", etcdutl, err, output)
	}
	report("snapshot restore", "MILLIS", time.Since(start).Seconds()*1000)
}

// join measures the time until a new learner has caught up.
func join() {
	learner := newMember("learner")
	defer os.RemoveAll(learner.dataDir())
	var added *clientv3.MemberAddResponse
	retry(func() (err error) {
		added, err = first.MemberAddAsLearner(ctx, []string{learner.peerURL})
		return err
	})
	measureWithPuts("join", func() {
		learner.start(append(slices.Clone(cluster), learner), "--initial-cluster-state", "existing")
		learner.awaitRead(clientv3.WithSerializable())
		for target := first.revision(); ; time.Sleep(50 * time.Millisecond) {
			response, err := learner.Get(ctx, markerKey, clientv3.WithSerializable())
			if err == nil && response.Header.Revision >= target {
				return
			}
		}
	})
	report("new member", "ANONYMOUS", learner.AnonymousMiB())
	report("new member", "DISK_WRITES", learner.WrittenMiB())
	learner.stop(syscall.SIGKILL)
	retry(func() error {
		_, err := first.MemberRemove(ctx, added.Member.ID)
		return err
	})
}

// leases grants leases that have one key each and expire together, and measures how long they delay a later one.
func leases() {
	const batch = 20
	deadline := time.Now().Add(time.Duration(20+*keys/1000) * time.Second)
	measure("lease grants", func() {
		parallel(*keys/batch, 100, func(n int) {
			ttl := int64(time.Until(deadline).Seconds()) + 1
			if ttl < 5 {
				log.Fatal("the leases were granted too slowly to expire together")
			}
			var puts []clientv3.Op
			for i := range batch {
				lease := must.Get(first.Grant(ctx, ttl))
				puts = append(puts, clientv3.OpPut("/leased"+key(n*batch+i), "x", clientv3.WithLease(lease.ID)))
			}
			must.Get(first.Txn(ctx).Then(puts...).Commit())
		})
	})
	time.Sleep(time.Until(deadline))
	must.Get(first.Put(ctx, "lock", "x", clientv3.WithLease(must.Get(first.Grant(ctx, 5)).ID)))
	measureWithPuts("release of a 5 s lock", func() {
		for first.count("lock") > 0 {
			time.Sleep(100 * time.Millisecond)
		}
	})
}

// watchers watches each key once, on 100 streams of 10 connections.
func watchers() {
	clients := make([]*clientv3.Client, 10)
	for i := range clients {
		clients[i] = first.connect()
	}
	channels := make([]clientv3.WatchChan, *keys)
	measureWithPuts("watch creation", func() {
		parallel(*keys, 100, func(i int) {
			stream := metadata.AppendToOutgoingContext(ctx, "stream", strconv.Itoa(i%100))
			channels[i] = clients[i%10].Watch(stream, key(i), clientv3.WithCreatedNotify())
			created := <-channels[i]
			must.Succeed(created.Err())
		})
	})
	report("watch creation", "ANONYMOUS", first.AnonymousMiB())
	measure("watch delivery", func() {
		write(*keys)
		for i, channel := range channels {
			expect(fmt.Sprint("events of watcher ", i), len((<-channel).Events), 1)
		}
	})
	measureWithPuts("watch disconnection", func() {
		for _, client := range clients {
			client.ActiveConnection().Close()
		}
		for first.metric("etcd_debugging_mvcc_watcher_total") > 0 {
			time.Sleep(100 * time.Millisecond)
		}
	})
}
