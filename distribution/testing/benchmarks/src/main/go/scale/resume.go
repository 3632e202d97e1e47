package main

import (
	"context"
	"fmt"
	"log"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/must"
)

const (
	resumedWatchers = 2000
	keysPerPrefix   = 100
	wideChanges     = 100 // the number of keys that change under the wide prefix
	resumeTimeout   = 10 * time.Minute
)

// A resumption describes watchers that miss some changes while their member restarts.
type resumption struct {
	operation string
	watched   func(watcher int) string // the key or prefix of a watcher
	options   []clientv3.OpOption
	changed   []string // the keys that are written once, in the middle of the unrelated history
	events    int      // how many of these writes each watcher must receive
	compact   bool     // whether the revisions before the watches are compacted meanwhile
}

func configKey(watcher, i int) string { return fmt.Sprintf("/config/%05d/%03d", watcher, i) }

func oneKeyEach(operation string) resumption {
	r := resumption{operation: operation, watched: func(watcher int) string { return configKey(watcher, 0) }, events: 1}
	for watcher := range resumedWatchers {
		r.changed = append(r.changed, r.watched(watcher))
	}
	return r
}

func resumeKeys() { oneKeyEach("resume, one key each").run() }

func resumeDuringCompaction() {
	writeHistory(*historyMB)
	r := oneKeyEach("resume during a compaction")
	r.compact = true
	r.run()
}

func resumePrefixes() {
	putAll(resumedWatchers*keysPerPrefix, keysPerPrefix, func(i int) (string, string) {
		return configKey(i/keysPerPrefix, i%keysPerPrefix), value(i)
	})
	r := oneKeyEach("resume, 100 keys each")
	r.watched = func(watcher int) string { return fmt.Sprintf("/config/%05d/", watcher) }
	r.options = []clientv3.OpOption{clientv3.WithPrefix()}
	r.run()
}

func resumeWide() {
	requireLoaded()
	r := resumption{
		operation: "resume, one prefix for all", watched: func(int) string { return prefix },
		options: []clientv3.OpOption{clientv3.WithPrefix()}, events: wideChanges,
	}
	for i := range wideChanges {
		r.changed = append(r.changed, key(i))
	}
	r.run()
}

// writeHistory overwrites 1,000 unwatched keys with values of 1 kB.
func writeHistory(megabytes int) {
	putAll(megabytes*1000, 20, func(i int) (string, string) {
		offset := i * 4099 % (mebibyte - 1000)
		return fmt.Sprintf("/status/%03d", i%1000), string(noise[offset : offset+1000])
	})
}

// run restarts the first member, and measures the time until every watcher has its events. Each watcher has its own
// connection, which it opens when the member has answered a read, so the result includes no client backoff.
func (r resumption) run() {
	startRevision := first.revision() + 1
	writeHistory(*historyMB / 2)
	putAll(len(r.changed), 1, func(i int) (string, string) { return r.changed[i], value(i) })
	writeHistory(*historyMB / 2)

	first.stop(syscall.SIGTERM)
	restarted := time.Now()
	first.start(cluster)
	first.awaitRead()
	limited, cancel := context.WithTimeout(ctx, resumeTimeout)
	defer cancel()
	clients := make([]*clientv3.Client, resumedWatchers)
	var compaction sync.WaitGroup
	if r.compact {
		compaction.Go(func() { must.Get(first.Compact(limited, startRevision, clientv3.WithCompactPhysical())) })
	}
	measureWithPutsEvery(20*time.Millisecond, r.operation, func() {
		parallel(resumedWatchers, resumedWatchers, func(watcher int) {
			clients[watcher] = first.connect()
			options := append([]clientv3.OpOption{clientv3.WithRev(startRevision)}, r.options...)
			r.awaitEvents(clients[watcher].Watch(limited, r.watched(watcher), options...))
		})
		report(r.operation+", with the start", "MILLIS", time.Since(restarted).Seconds()*1000)
	})
	compaction.Wait()
	report(r.operation, "PEAK_RSS", first.PeakResidentMiB())
	for _, client := range clients {
		client.Close()
	}
}

func (r resumption) awaitEvents(responses clientv3.WatchChan) {
	received := 0
	for response := range responses {
		must.Succeed(response.Err())
		if received += len(response.Events); received >= r.events {
			expect("events of a watcher", received, r.events)
			return
		}
	}
	log.Fatalf("a watcher has %d of %d events after %v", received, r.events, resumeTimeout)
}
