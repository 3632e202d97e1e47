package scenario

import (
	"context"
	"fmt"
	"log"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/load"
	"benchmarks/internal/must"
	"benchmarks/internal/report"
)

const resumeTimeout = 10 * time.Minute

// resume restarts the member, and measures the time until every watcher has the one event that it has missed. The event
// is in the middle of much unrelated history.
//
// Each watcher has its own connection, which it opens when the member has answered a read. The result therefore includes
// no client backoff.
func (r *scaleRun) resume() {
	startRevision := r.revision() + 1
	r.writeHistory(r.HistoryMB / 2)
	r.putAll(r.Watchers, 1, func(i int) clientv3.Op { return clientv3.OpPut(watchedKey(i), r.value(i)) })
	r.writeHistory(r.HistoryMB / 2)

	r.member.Stop(syscall.SIGTERM)
	restarted := time.Now()
	r.member.Start()
	r.member.AwaitRead(scaleKey(0))

	ctx, cancel := context.WithTimeout(background, resumeTimeout)
	defer cancel()
	clients := make([]*clientv3.Client, r.Watchers)
	r.timedWithPuts("resume", 20*time.Millisecond, func() {
		load.Parallel(r.Watchers, r.Watchers, func(i int) {
			clients[i] = r.member.NewClient()
			awaitOneEvent(clients[i].Watch(ctx, watchedKey(i), clientv3.WithRev(startRevision)))
		})
		r.record("resume, with the start", report.Millis, report.InMillis(time.Since(restarted)))
	})
	r.record("resume", report.PeakRSS, r.member.PeakResidentMiB())
	for _, client := range clients {
		client.Close()
	}
}

func watchedKey(watcher int) string { return fmt.Sprintf("/config/%05d/000", watcher) }

// writeHistory overwrites 1,000 unwatched keys with values of 1 kB.
func (r *scaleRun) writeHistory(megabytes int) {
	const keys, valueBytes = 1000, 1000
	r.putAll(megabytes*1000, 20, func(i int) clientv3.Op {
		offset := i * 4099 % (noiseBytes - valueBytes)
		return clientv3.OpPut(fmt.Sprintf("/status/%03d", i%keys), string(r.noise[offset:offset+valueBytes]))
	})
}

func awaitOneEvent(responses clientv3.WatchChan) {
	for response := range responses {
		must.Succeed(response.Err())
		if len(response.Events) > 0 {
			expect("event", len(response.Events), 1)
			return
		}
	}
	log.Fatalf("a watcher has not received its event within %v", resumeTimeout)
}
