package scenario

import (
	"time"

	"benchmarks/internal/cluster"
	"benchmarks/internal/load"
	"benchmarks/internal/report"
)

// ColdStart measures a new cluster without Quorate's AOT cache: the time from the start of its processes to its first
// write, and the latency of the puts that follow at once, under a light load.
type ColdStart struct{ LowRate }

// NewColdStart returns the published configuration.
func NewColdStart() *ColdStart { return &ColdStart{LowRate{Rate: 100, Duration: 5 * time.Second}} }

func (s *ColdStart) measure(config cluster.Config, record recorder) {
	config.Env = []string{"QUORATE_AOT=off"}
	start := time.Now()
	c := startLowRateCluster(config, s.LowRate, lightValueBytes) // Its first write grants a lease.
	defer c.stop()
	record("first write", report.Millis, report.InMillis(time.Since(start)))
	record.latencies("put", load.OpenLoop(s.Rate, s.Duration, func() { c.put(randomMember(c.Members)) }))
}
