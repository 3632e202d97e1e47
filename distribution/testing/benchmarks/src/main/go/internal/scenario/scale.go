package scenario

import (
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/cluster"
	"benchmarks/internal/load"
	"benchmarks/internal/must"
	"benchmarks/internal/report"
)

const noiseBytes = 1 << 20

// Scale measures one member that has many keys or watchers.
type Scale struct {
	Phases     []string // names from Phases, in the order in which they run
	Keys       int
	ValueBytes int
	Watchers   int // in the phase resume
	HistoryMB  int // the size of the unrelated writes that those watchers miss
}

// NewScale returns the published configuration for one million keys.
func NewScale() *Scale {
	return &Scale{
		Phases:     []string{"load", "kill", "compact", "join"},
		Keys:       1_000_000,
		ValueBytes: 100,
		Watchers:   2000,
		HistoryMB:  60,
	}
}

// Phases has the phases of Scale by name.
var Phases = map[string]func(*scaleRun){
	"load":    (*scaleRun).load,
	"kill":    (*scaleRun).kill,
	"compact": (*scaleRun).compact,
	"join":    (*scaleRun).join,
	"resume":  (*scaleRun).resume,
}

// A scaleRun has the state that the phases share.
type scaleRun struct {
	*Scale
	cluster *cluster.Cluster
	member  *cluster.Member
	record  recorder
	noise   []byte
}

func (s *Scale) measure(config cluster.Config, record recorder) {
	r := s.start(config, record)
	defer r.cluster.Stop()
	for _, name := range s.Phases {
		Phases[name](r)
	}
}

// start starts the member, and connects to it.
func (s *Scale) start(config cluster.Config, record recorder) *scaleRun {
	config.Flags = append([]string{fmt.Sprint("--quota-backend-bytes=", 64<<30)}, config.Flags...)
	c := cluster.Start(config, 1)
	r := &scaleRun{Scale: s, cluster: c, member: c.Members[0], record: record, noise: newNoise(noiseBytes + s.ValueBytes)}
	r.member.AwaitRead(scaleKey(0))
	return r
}

// scaleKey returns a key of 60 bytes. Consecutive numbers give unrelated keys in 1,000 namespaces.
func scaleKey(i int) string {
	h := uint64(i+1) * 0x9e3779b97f4a7c15
	h = (h ^ h>>31) * 0xbf58476d1ce4e5b9
	return fmt.Sprintf("%steam-namespace-%04d/checkout-%010x-%05x", podPrefix, h%1000, h>>24, h>>4&0xfffff)
}

func (r *scaleRun) value(i int) string {
	offset := i * 4099 % noiseBytes
	return string(r.noise[offset : offset+r.ValueBytes])
}

// revision returns the current revision, which the member has then applied.
func (r *scaleRun) revision() int64 {
	return must.Get(r.member.Get(background, markerKey)).Header.Revision
}

// putAll runs the puts 0 to count-1, in transactions of batchSize puts.
func (r *scaleRun) putAll(count, batchSize int, put func(i int) clientv3.Op) {
	batches := (count + batchSize - 1) / batchSize
	load.Parallel(batches, 16, func(batch int) {
		var puts []clientv3.Op
		for i := batch * batchSize; i < min(count, (batch+1)*batchSize); i++ {
			puts = append(puts, put(i))
		}
		retry(func() error {
			_, err := r.member.Txn(background).Then(puts...).Commit()
			return err
		})
	})
}

// timed records the duration of some work, and the CPU time that the member used meanwhile.
func (r *scaleRun) timed(operation string, work func()) {
	cpuBefore := r.member.CPUTime()
	r.record(operation, report.Millis, report.InMillis(load.Timed(work)))
	r.record(operation, report.ServerCPU, report.InMillis(r.member.CPUTime()-cpuBefore))
}

// timedWithPuts is like timed, and also records the latency of small puts on another connection.
func (r *scaleRun) timedWithPuts(operation string, pause time.Duration, work func()) {
	client := r.member.NewClient()
	defer client.Close()
	var latencies load.Latencies
	var failed float64
	var done atomic.Bool
	var writer sync.WaitGroup
	writer.Go(func() {
		for len(latencies) == 0 || !done.Load() {
			start := time.Now()
			if _, err := client.Put(background, markerKey, "x"); err != nil {
				failed++
			}
			latencies = append(latencies, time.Since(start))
			time.Sleep(pause)
		}
	})
	r.timed(operation, work)
	done.Store(true)
	writer.Wait()
	r.record.latencies("put during "+operation, latencies)
	r.record("put during "+operation, report.Failed, failed)
}

// retry repeats an operation for up to a minute, for example while the server is overloaded.
func retry(operation func() error) {
	deadline := time.Now().Add(time.Minute)
	for err := operation(); err != nil; err = operation() {
		if time.Now().After(deadline) {
			log.Fatal(err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}
