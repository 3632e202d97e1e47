// The scale benchmark: starts the members of one server, and measures them with many keys, leases or watchers through
// etcd's Go client. Linux only, because resource usage comes from /proc.
//
// Each result is a line on standard output: the operation, the name of a Report.Metric and the value, separated by
// tabs. A failed check ends the program with status 1, which kills the members. A later run in the same directory
// continues with their data.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"benchmarks/internal/must"
)

const (
	prefix    = "/registry/pods/"
	markerKey = "marker"
	mebibyte  = 1 << 20
)

var (
	server             = flag.String("server", "", "the etcd executable, with etcdutl beside it")
	dir                = flag.String("dir", "", "directory for the members' data and logs")
	phaseNames         = flag.String("phases", "load", "comma-separated phases")
	memberCount        = flag.Int("members", 1, "cluster size")
	keys               = flag.Int("keys", 1_000_000, "number of keys, leases or watchers")
	valueBytes         = flag.Int("value-bytes", 100, "value size")
	rate               = flag.Int("rate", 1000, "writes per second in churn")
	duration           = flag.Duration("duration", 20*time.Minute, "duration of churn")
	compactionInterval = flag.Duration("compaction-interval", time.Minute, "time between compactions in churn")
	historyMB          = flag.Int("history-mb", 60, "unrelated history in the resume phases, in MB")

	ctx     = context.Background()
	noise   []byte // incompressible data for values
	cluster []*member
	first   *member // receives the requests, and is the one that is restarted and measured
)

var phases = map[string]func(){
	"load": load, "read": read, "list": list, "compact": compact, "snapshot": snapshot, "join": join,
	"leases": leases, "watchers": watchers, "churn": churn, "replace": replace,
	"resume-key": resumeKeys, "resume-prefix": resumePrefixes, "resume-wide": resumeWide,
	"resume-compact": resumeDuringCompaction,
	"kill":           func() { first.stop(syscall.SIGKILL); restart("start after SIGKILL") },
	"term":           func() { first.stop(syscall.SIGTERM); restart("start after SIGTERM") },
	"cold":           func() { first.stop(syscall.SIGTERM); first.evictFromPageCache(); restart("start without page cache") },
}

// The arguments after "--" are flags for the members.
func main() {
	runtime.LockOSThread() // The members are killed when the thread that started them ends.
	flag.Parse()
	names := strings.Split(*phaseNames, ",")
	for _, name := range names {
		if phases[name] == nil {
			log.Fatalf("unknown phase %q", name)
		}
	}
	noise = make([]byte, mebibyte+*valueBytes)
	must.Get(rand.NewChaCha8([32]byte{}).Read(noise))
	for i := range *memberCount {
		cluster = append(cluster, newMember(fmt.Sprint("m", i)))
	}
	first = cluster[0]
	if slices.Contains(names, "replace") {
		expect("at least three members for replace", len(cluster) >= 3, true)
		useAutomaticMembership()
	}
	for _, m := range cluster {
		m.start(cluster)
	}
	for _, m := range cluster {
		m.awaitRead()
	}
	for _, name := range names {
		phases[name]()
	}
	for _, m := range cluster {
		m.stop(syscall.SIGTERM)
	}
}

// key returns a key of 60 bytes. Consecutive numbers give unrelated keys in 1,000 namespaces.
func key(i int) string {
	h := uint64(i+1) * 0x9e3779b97f4a7c15
	h = (h ^ h>>31) * 0xbf58476d1ce4e5b9
	return fmt.Sprintf("%steam-namespace-%04d/checkout-%010x-%05x", prefix, h%1000, h>>24, h>>4&0xfffff)
}

func value(i int) string {
	offset := i * 4099 % mebibyte
	return string(noise[offset : offset+*valueBytes])
}

func report(operation, metric string, value float64) {
	fmt.Printf("%s\t%s\t%.1f\n", operation, metric, value)
}

func reportLatencies(operation string, latencies []time.Duration) {
	slices.Sort(latencies)
	n := len(latencies)
	report(operation, "P50", float64(latencies[n/2].Microseconds()))
	report(operation, "P99", float64(latencies[n*99/100].Microseconds()))
	report(operation, "MAX", float64(latencies[n-1].Microseconds()))
}

// measure reports the duration of work, and the CPU time that the first member used meanwhile.
func measure(operation string, work func()) {
	cpu, start := first.CPUMillis(), time.Now()
	work()
	report(operation, "MILLIS", time.Since(start).Seconds()*1000)
	report(operation, "SERVER_CPU", first.CPUMillis()-cpu)
}

// measureWithPuts is like measure, and also reports the latency of a small put every 10 ms on another connection.
func measureWithPuts(operation string, work func()) {
	measureWithPutsEvery(10*time.Millisecond, operation, work)
}

func measureWithPutsEvery(interval time.Duration, operation string, work func()) {
	client := first.connect()
	defer client.Close()
	var latencies []time.Duration
	var failed float64
	var done atomic.Bool
	var group sync.WaitGroup
	group.Go(func() {
		for ; len(latencies) == 0 || !done.Load(); time.Sleep(interval) {
			start := time.Now()
			if _, err := client.Put(ctx, markerKey, "x"); err != nil {
				failed++
			}
			latencies = append(latencies, time.Since(start))
		}
	})
	measure(operation, work)
	done.Store(true)
	group.Wait()
	reportLatencies("put during "+operation, latencies)
	report("put during "+operation, "FAILED", failed)
}

// parallel runs operations 0 to count-1 on a number of goroutines.
func parallel(count, goroutines int, operation func(i int)) {
	var next atomic.Int64
	var group sync.WaitGroup
	for range goroutines {
		group.Go(func() {
			for i := int(next.Add(1)) - 1; i < count; i = int(next.Add(1)) - 1 {
				operation(i)
			}
		})
	}
	group.Wait()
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

func expect[T comparable](what string, actual, expected T) {
	if actual != expected {
		log.Fatalf("%s: expected %v, but got %v", what, expected, actual)
	}
}
