package scenario

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/cluster"
	"benchmarks/internal/load"
	"benchmarks/internal/must"
	"benchmarks/internal/report"
)

const (
	throughputConnections = 33 * clusterSize
	throughputKeys        = 100_000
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
	c := cluster.Start(config, clusterSize)
	defer c.Stop()
	clients := make([]*clientv3.Client, throughputConnections)
	for i := range clients {
		clients[i] = c.Members[i%clusterSize].NewClient()
		defer clients[i].Close()
		must.Get(clients[i].Get(background, "/"))
	}

	value := strings.Repeat("v", lightValueBytes)
	put := func(key string) clientv3.Op { return clientv3.OpPut(key, value) }
	get := func(key string) clientv3.Op { return clientv3.OpGet(key) }
	pass := func(age string, record recorder) {
		measureLoad := func(name string, callers int, request func(key string) clientv3.Op) {
			cpuBefore, start := c.Processes().CPUTime(), time.Now()
			// Each caller visits all members, so the position of the leader does not matter.
			latencies := load.Saturate(callers, t.Duration, func(i int) {
				must.Get(clients[i%len(clients)].Do(background, request(fmt.Sprintf("%08d", rand.N(throughputKeys)))))
			})
			operation, requests := name+", "+age, float64(len(latencies))
			record(operation, report.RequestsPerSecond, requests/time.Since(start).Seconds())
			record(operation, report.CPUPerRequest, report.InMicros(c.Processes().CPUTime()-cpuBefore)/requests)
			record.latencies(operation, latencies)
		}
		measureLoad("put, one caller", 1, put)
		measureLoad("put, many callers", t.Callers, put)
		measureLoad("get, one caller", 1, get)
		measureLoad("get, many callers", t.Callers, get)
	}
	pass("fresh", record)
	pass("warming up", func(string, report.Metric, float64) {})
	pass("warm", record)
}
