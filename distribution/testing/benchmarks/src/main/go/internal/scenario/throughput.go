package scenario

import (
	"time"

	"benchmarks/internal/cluster"
	"benchmarks/internal/report"
)

// Throughput measures puts and gets under full load, from one caller and from many. It runs these four loads three times,
// and reports the first pass as fresh and the third as warm.
type Throughput struct {
	Callers  int           // in the concurrent loads
	Duration time.Duration // of each load
}

// NewThroughput returns the published configuration.
func NewThroughput() *Throughput { return &Throughput{Callers: 1000, Duration: 8 * time.Second} }

func (t *Throughput) measure(config cluster.Config, record recorder) {
	defer failAfter(time.Hour).Stop()
	c := startSaturatedCluster(config, clusterSize)
	defer c.stop()
	pass := func(age string, record recorder) {
		c.saturate("put, one caller, "+age, 1, t.Duration, putRequest, record)
		c.saturate("put, many callers, "+age, t.Callers, t.Duration, putRequest, record)
		c.saturate("get, one caller, "+age, 1, t.Duration, getRequest, record)
		c.saturate("get, many callers, "+age, t.Callers, t.Duration, getRequest, record)
	}
	pass("fresh", record)
	pass("warming up", func(string, report.Metric, float64) {})
	pass("warm", record)
}
