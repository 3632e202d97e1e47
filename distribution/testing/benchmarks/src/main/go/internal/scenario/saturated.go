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
	saturatedConnections = 33 * clusterSize
	saturatedKeys        = 100_000
)

var saturatedValue = strings.Repeat("v", lightValueBytes)

func putRequest(key string) clientv3.Op { return clientv3.OpPut(key, saturatedValue) }

func getRequest(key string) clientv3.Op { return clientv3.OpGet(key) }

// A saturatedCluster is a cluster and the connections through which it gets a full load.
type saturatedCluster struct {
	*cluster.Cluster
	clients []*clientv3.Client
}

func startSaturatedCluster(config cluster.Config, size int) *saturatedCluster {
	c := &saturatedCluster{Cluster: cluster.Start(config, size)}
	for i := range saturatedConnections {
		c.clients = append(c.clients, c.Members[i%size].NewClient())
		must.Get(c.clients[i].Get(background, "/"))
	}
	return c
}

func (c *saturatedCluster) stop() {
	for _, client := range c.clients {
		client.Close()
	}
	c.Stop()
}

// saturate sends requests for random keys as fast as they are answered, and records their rate, CPU time and latency.
func (c *saturatedCluster) saturate(operation string, callers int, window time.Duration, request func(key string) clientv3.Op, record recorder) {
	cpuBefore, start := c.Processes().CPUTime(), time.Now()
	// Each caller visits all members, so the position of the leader does not matter.
	latencies := load.Saturate(callers, window, func(i int) {
		must.Get(c.clients[i%len(c.clients)].Do(background, request(fmt.Sprintf("%08d", rand.N(saturatedKeys)))))
	})
	requests := float64(len(latencies))
	record(operation, report.RequestsPerSecond, requests/time.Since(start).Seconds())
	record(operation, report.CPUPerRequest, report.InMicros(c.Processes().CPUTime()-cpuBefore)/requests)
	record.latencies(operation, latencies)
}
