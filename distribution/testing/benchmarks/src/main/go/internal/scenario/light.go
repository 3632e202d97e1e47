package scenario

import (
	"math/rand/v2"
	"time"

	"benchmarks/internal/cluster"
	"benchmarks/internal/load"
	"benchmarks/internal/process"
	"benchmarks/internal/report"
)

const lightValueBytes = 256

// Light measures the latency and the CPU time of requests under a light load. It sends one kind of request at a time, so
// that the members' CPU time can be attributed to it. The rate is that of the whole cluster.
type Light struct{ LowRate }

// NewLight returns the published configuration.
func NewLight() *Light { return &Light{newLowRate(100, 8*time.Second)} }

func (l *Light) measure(config cluster.Config, record recorder) {
	c := startLowRateCluster(config, l.LowRate, lightValueBytes)
	defer c.stop()
	c.atBothAges(func(age string) {
		processes := c.Processes()
		measureCost := func(name string, targets []*cluster.Member, request func(*cluster.Member)) {
			operation := name + ", " + age
			record.machineCPU(operation, func() {
				cpuBefore := processes.CPUTime()
				latencies := load.OpenLoop(l.Rate, l.Duration, func() { request(randomMember(targets)) })
				cpuMicros := report.InMicros(processes.CPUTime() - cpuBefore)
				record(operation, report.CPUPerRequest, cpuMicros/float64(len(latencies)))
				record.latencies(operation, latencies)
			})
		}
		followers := c.Members[1:]
		measureCost("put", c.Members, c.put)
		measureCost("get", c.Members, c.get)
		measureCost("renewal", c.Members, c.renew)
		measureCost("get on a follower", followers, c.get)
		measureCost("renewal through a follower", followers, c.renew)
		record("all, "+age, report.RSS, processes.Total((*process.Process).ResidentMiB))
	})
}

func randomMember(members []*cluster.Member) *cluster.Member { return members[rand.N(len(members))] }
