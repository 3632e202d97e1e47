package scenario

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"benchmarks/internal/cluster"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
	"benchmarks/internal/report"
)

const (
	// There are few warm-up clients, so that batches stay small and the code that runs once per batch gets warm too.
	warmUpClients = 12

	// saturatedPercent is the CPU use above which latency is mostly the wait for a core.
	saturatedPercent = 70
)

// LowRate has the sizes that Light and Latency share. A JVM's speed depends on its age, so both scenarios measure their
// cluster twice: when it is fresh, and when it is warm.
type LowRate struct {
	Rate           int           // requests of each kind per second
	Duration       time.Duration // of each measurement
	WarmUpRequests int           // of each kind, between the two ages; 0 skips the warm cluster
	SettleTime     time.Duration // the idle time before each age is measured
}

func newLowRate(rate int, duration time.Duration) LowRate {
	return LowRate{Rate: rate, Duration: duration, WarmUpRequests: 120_000, SettleTime: 5 * time.Second}
}

// A lowRateCluster is a cluster with a client next to each member, as kube-apiserver is.
type lowRateCluster struct {
	*cluster.Cluster
	sizes    LowRate
	value    string
	lease    clientv3.LeaseID
	watchdog *time.Timer
}

func startLowRateCluster(config cluster.Config, sizes LowRate, valueBytes int) *lowRateCluster {
	timeLimit := time.Hour + 100*sizes.Duration
	c := &lowRateCluster{
		Cluster:  startConnected(config),
		sizes:    sizes,
		value:    strings.Repeat("v", valueBytes),
		watchdog: failAfter(timeLimit),
	}
	c.lease = must.Get(c.Members[0].Grant(background, int64(timeLimit.Seconds()))).ID
	return c
}

func (c *lowRateCluster) stop() {
	c.watchdog.Stop()
	c.Stop()
}

// startConnected starts a cluster, and returns when each member has a client and serves reads.
func startConnected(config cluster.Config) *cluster.Cluster {
	c := cluster.Start(config, clusterSize)
	for _, m := range c.Members {
		m.AwaitRead("/")
	}
	return c
}

// failAfter ends the program unless the timer is stopped in time. Requests without a deadline could wait forever.
func failAfter(limit time.Duration) *time.Timer {
	return time.AfterFunc(limit, func() { log.Fatalf("the scenario has not finished within %v", limit) })
}

func (c *lowRateCluster) put(m *cluster.Member) {
	must.Get(m.Put(background, fmt.Sprint("/keys/", rand.N(1000)), c.value))
}

func (c *lowRateCluster) get(m *cluster.Member) { must.Get(m.Get(background, "/keys/1")) }

func (c *lowRateCluster) renew(m *cluster.Member) { must.Get(m.KeepAliveOnce(background, c.lease)) }

func lockAndUnlock(mutex *concurrency.Mutex) {
	must.Succeed(mutex.Lock(background))
	must.Succeed(mutex.Unlock(background))
}

// atBothAges runs a measurement on the fresh cluster, and again after the warm-up. The leader is the first member during
// the measurement, and an election is fatal.
func (c *lowRateCluster) atBothAges(measure func(age string)) {
	measureAt := func(age string) {
		time.Sleep(c.sizes.SettleTime)
		term := c.Members[0].CurrentStatus().RaftTerm
		c.MoveLeaderToFront()
		measure(age)
		if c.Members[0].CurrentStatus().RaftTerm != term {
			log.Fatal("there was an election during the measurement; use an idle machine")
		}
	}
	measureAt("fresh")
	if c.sizes.WarmUpRequests > 0 {
		c.warmUp(c.sizes.WarmUpRequests)
		measureAt("warm")
	}
}

// warmUp sends all kinds of request that are measured, as fast as the cluster serves them, and then compacts.
func (c *lowRateCluster) warmUp(requests int) {
	var clients sync.WaitGroup
	for i := range warmUpClients {
		m := c.Members[i%len(c.Members)]
		clients.Go(func() { c.runWarmUpClient(m, fmt.Sprint("/warm-up/", i, "/"), requests/warmUpClients) })
	}
	clients.Wait()
	first := c.Members[0]
	must.Get(first.Compact(background, first.CurrentStatus().Header.Revision, clientv3.WithCompactPhysical()))
}

func (c *lowRateCluster) runWarmUpClient(m *cluster.Member, lockName string, requests int) {
	ctx, cancel := context.WithCancel(background)
	defer cancel()
	events := m.Watch(ctx, lockName, clientv3.WithPrefix(), clientv3.WithFilterDelete())
	session := must.Get(concurrency.NewSession(m.Client))
	defer session.Close()
	mutex := concurrency.NewMutex(session, lockName)
	for i := range requests {
		c.put(m)
		c.get(m)
		c.renew(m)
		if i%20 == 0 {
			lockAndUnlock(mutex)
			<-events
		}
	}
}

// machineCPU runs a measurement, and records the share of all cores that was busy meanwhile.
func (record recorder) machineCPU(operation string, measure func()) {
	start := time.Now()
	idleBefore := process.MachineIdleTime()
	measure()
	idle := process.MachineIdleTime() - idleBefore
	percent := 100 * (1 - float64(idle)/float64(time.Since(start)))
	record(operation, report.MachineCPU, percent)
	if percent > saturatedPercent {
		log.Printf("warning: %.0f%% of the machine's CPU time was in use; lower --rate, or use an idle machine", percent)
	}
}
