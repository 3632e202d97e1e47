// Package scenario has the benchmarks that the comparisons with etcd consist of. Each starts a new cluster, and measures
// it, mostly through etcd's Go client. A failed request or an incomplete response is fatal.
package scenario

import (
	"context"
	"log"
	"os"
	"runtime/debug"

	"benchmarks/internal/cluster"
	"benchmarks/internal/load"
	"benchmarks/internal/must"
	"benchmarks/internal/report"
)

// clusterSize is the number of members in the scenarios that have more than one.
const clusterSize = 3

// background is the context of requests that have no deadline.
var background = context.Background()

// A Scenario is a benchmark and its sizes.
type Scenario interface {
	measure(config cluster.Config, record recorder)
}

// A Server is a build of Quorate or etcd.
type Server struct {
	Name, Executable string
	Flags            []string
}

// Run measures a server once, in a new directory under parentDir, which is kept after a failure. It logs each result,
// and passes it to a function.
func Run(s Scenario, server Server, parentDir string, add func(report.Key, float64)) {
	debug.FreeOSMemory() // The garbage of the previous scenario must not be collected during this one.
	dir := must.Get(os.MkdirTemp(parentDir, "benchmark-"))
	log.Printf("measuring %s in %s", server.Name, dir)
	config := cluster.Config{Executable: server.Executable, Dir: dir, Flags: server.Flags}
	s.measure(config, func(operation string, metric report.Metric, value float64) {
		key := report.Key{Measure: operation, Metric: metric}
		log.Printf("%v: %.1f", key, value)
		add(key, value)
	})
	must.Succeed(os.RemoveAll(dir))
}

// A recorder receives each result of a scenario.
type recorder func(operation string, metric report.Metric, value float64)

func (record recorder) latencies(operation string, latencies load.Latencies) {
	record(operation, report.P50, report.InMicros(latencies.Percentile(50)))
	record(operation, report.P99, report.InMicros(latencies.Percentile(99)))
}

func expect(what string, actual, expected int) {
	if actual != expected {
		log.Fatalf("expected %d %s, but got %d", expected, what, actual)
	}
}
