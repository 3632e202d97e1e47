package main

import (
	"fmt"
	"log"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/must"
)

const (
	// Of this many writes, one is a create, one is a delete, and the others are updates.
	churnCycle = 10
	// Counts the physical compactions that a member has finished.
	compactionsMetric = "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count"
)

// churn writes to all members at a fixed rate and compacts periodically, as Kubernetes does. It fails if a compaction
// is unfinished when the next is due, and after an alarm, an election, or different hashes.
func churn() {
	requireLoaded()
	term := must.Get(first.Status(ctx, first.clientURL)).RaftTerm
	for _, m := range cluster {
		m.ResetPeakResident()
	}
	var slowestCompaction time.Duration
	measureWithPuts("churn", func() {
		var writers sync.WaitGroup
		writers.Go(writeAtFixedRate)
		ticker := time.NewTicker(*compactionInterval)
		defer ticker.Stop()
		for range *duration / *compactionInterval {
			revision := first.revision()
			<-ticker.C
			elapsed := compactAllMembers(revision)
			slowestCompaction = max(slowestCompaction, elapsed)
			requireHealthy(term)
			log.Printf("compacted to revision %d in %v; %.0f MiB of anonymous memory",
				revision, elapsed.Round(time.Millisecond), first.AnonymousMiB())
		}
		writers.Wait()
	})
	requireHealthy(term)
	requireEqualHashes()
	var peakResident, anonymous float64
	for _, m := range cluster {
		peakResident, anonymous = max(peakResident, m.PeakResidentMiB()), max(anonymous, m.AnonymousMiB())
	}
	report("slowest compaction in churn", "MILLIS", slowestCompaction.Seconds()*1000)
	report("churn", "PEAK_RSS", peakResident)
	report("churn", "ANONYMOUS", anonymous)
}

// writeAtFixedRate updates the loaded keys, and creates others that it deletes 30 seconds later or at the end.
// Latency is measured from the scheduled time.
func writeAtFixedRate() {
	latencies := make([]time.Duration, *rate*int(duration.Seconds()))
	lifetime := *rate * 30 / churnCycle // in cycles
	var failed atomic.Int64
	start := time.Now()
	parallel(len(latencies), 200, func(i int) {
		scheduled := start.Add(time.Duration(i) * time.Second / time.Duration(*rate))
		time.Sleep(time.Until(scheduled))
		m, cycle := cluster[i%len(cluster)], i/churnCycle
		var err error
		switch {
		case i%churnCycle == 0:
			err = m.putIfUnchanged(key(*keys+cycle), value(i), 0)
		case i%churnCycle == 1 && cycle >= lifetime:
			_, err = m.Delete(ctx, key(*keys+cycle-lifetime))
		default:
			err = m.update(key(rand.IntN(*keys)), value(i))
		}
		if err != nil {
			failed.Add(1)
		}
		latencies[i] = time.Since(scheduled)
	})
	report("write in churn", "REQUESTS_PER_SECOND", float64(len(latencies))/time.Since(start).Seconds())
	reportLatencies("write in churn", latencies)
	report("write in churn", "FAILED", float64(failed.Load()))
	lastCycle := len(latencies) / churnCycle
	parallel(min(lifetime+1, lastCycle)+1, 50, func(i int) { must.Get(first.Delete(ctx, key(*keys+lastCycle-i))) })
}

func (m *member) update(key, value string) error {
	current, err := m.Get(ctx, key)
	if err != nil {
		return err
	}
	expect("keys found", len(current.Kvs), 1)
	return m.putIfUnchanged(key, value, current.Kvs[0].ModRevision)
}

func (m *member) putIfUnchanged(key, value string, modRevision int64) error {
	_, err := m.Txn(ctx).
		If(clientv3.Compare(clientv3.ModRevision(key), "=", modRevision)).
		Then(clientv3.OpPut(key, value)).
		Else(clientv3.OpGet(key)).
		Commit()
	return err
}

// compactAllMembers returns the time until every member has removed the history before a revision.
func compactAllMembers(revision int64) time.Duration {
	var finished []float64
	for _, m := range cluster {
		finished = append(finished, m.metric(compactionsMetric))
	}
	start := time.Now()
	must.Get(first.Compact(ctx, revision))
	for i, m := range cluster {
		for ; m.metric(compactionsMetric) == finished[i]; time.Sleep(200 * time.Millisecond) {
			if time.Since(start) > *compactionInterval {
				log.Fatalf("compaction backlog: %s has not finished revision %d in %v", m.name, revision, *compactionInterval)
			}
		}
	}
	return time.Since(start)
}

func requireHealthy(term uint64) {
	for _, m := range cluster {
		expect("Raft term of "+m.name, must.Get(m.Status(ctx, m.clientURL)).RaftTerm, term)
	}
	if alarms := must.Get(first.AlarmList(ctx)).Alarms; len(alarms) > 0 {
		log.Fatalf("alarms were raised: %v", alarms)
	}
}

func requireEqualHashes() {
	hashes := make([]string, len(cluster))
	for i, m := range cluster {
		response := must.Get(m.HashKV(ctx, m.clientURL, m.revision()))
		hashes[i] = fmt.Sprintf("%08x of revisions %d to %d", response.Hash, response.CompactRevision, response.HashRevision)
		expect("hash of "+m.name, hashes[i], hashes[0])
	}
}
