package scenario

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"benchmarks/internal/cluster"
	"benchmarks/internal/delay"
	"benchmarks/internal/load"
	"benchmarks/internal/must"
	"benchmarks/internal/report"
)

const latencyValueBytes = 1000

// Latency measures requests on members that are far apart or have slow disks. It measures each combination of the delays
// on the same cluster, because a warm-up takes minutes. The rate is that of each member.
type Latency struct {
	LowRate
	RTTs        []time.Duration // round-trip times between any two members
	FsyncDelays []time.Duration // times that are added to every fsync

	// FirstRequests of each kind precede the measurement of the fresh cluster. A JVM compiles its request path during
	// these requests, and three JVMs saturate two cores meanwhile. Only Light measures that period.
	FirstRequests int
}

// NewLatency returns the published configuration. Its rate leaves about half of the CPU time idle.
func NewLatency() *Latency {
	return &Latency{
		LowRate:       newLowRate(min(100, 10*runtime.NumCPU()), 10*time.Second),
		RTTs:          []time.Duration{20 * time.Millisecond, 2 * time.Millisecond},
		FsyncDelays:   []time.Duration{0, 2 * time.Millisecond},
		FirstRequests: 3000,
	}
}

func (l *Latency) measure(config cluster.Config, record recorder) {
	var currentRTT, currentFsyncDelay delay.Delay
	config.RTT = &currentRTT
	if slices.Max(l.FsyncDelays) > 0 {
		config.FsyncDelay = &currentFsyncDelay
	}
	c := startLowRateCluster(config, l.LowRate, latencyValueBytes)
	defer c.stop()
	c.warmUp(l.FirstRequests)
	c.atBothAges(func(age string) {
		for _, rtt := range l.RTTs {
			for _, fsyncDelay := range l.FsyncDelays {
				currentRTT.Set(rtt)
				currentFsyncDelay.Set(fsyncDelay)
				conditions := describeDelays(rtt, fsyncDelay) + ", " + age
				record.machineCPU("all, "+conditions, func() { l.measureOperations(c, rtt, conditions, record) })
			}
		}
		// The warm-up runs without delays.
		currentRTT.Set(0)
		currentFsyncDelay.Set(0)
	})
}

func describeDelays(rtt, fsyncDelay time.Duration) string {
	description := fmt.Sprintf("%g ms RTT", report.InMillis(rtt))
	if fsyncDelay > 0 {
		description += fmt.Sprintf(", fsync +%g ms", report.InMillis(fsyncDelay))
	}
	return description
}

// measureOperations runs all operations at the same time.
func (l *Latency) measureOperations(c *lowRateCluster, rtt time.Duration, conditions string, record recorder) {
	leader, follower, otherFollower := c.Members[0], c.Members[1], c.Members[2]
	ctx, cancel := context.WithCancel(background)
	defer cancel()
	events := follower.Watch(ctx, "/watched", clientv3.WithCreatedNotify())
	<-events
	mutex := concurrency.NewMutex(must.Get(concurrency.NewSession(follower.Client)), "/lock")

	var loads sync.WaitGroup
	putUntilEvent := func() {
		loads.Go(func() { must.Get(leader.Put(background, "/watched", c.value)) })
		response := <-events
		must.Succeed(response.Err())
		expect("event", len(response.Events), 1)
	}
	openLoop := func(request func()) load.Latencies { return load.OpenLoop(l.Rate, l.Duration, request) }
	// Random pauses keep a closed loop out of phase with the replication rounds.
	maxPause := 2*rtt + 4*time.Second/time.Duration(l.Rate)
	closedLoop := func(request func()) load.Latencies { return load.ClosedLoop(maxPause, l.Duration, request) }

	operations := []struct {
		name    string
		loop    func(request func()) load.Latencies
		request func()
	}{
		{"put through the leader", openLoop, func() { c.put(leader) }},
		{"put through a follower", openLoop, func() { c.put(follower) }},
		{"get on the leader", openLoop, func() { c.get(leader) }},
		{"get on a follower", openLoop, func() { c.get(follower) }},
		{"put until the event on a follower", closedLoop, putUntilEvent},
		{"lock and unlock through a follower", closedLoop, func() { lockAndUnlock(mutex) }},
		{"renewal through a follower", closedLoop, func() { c.renew(follower) }},
	}
	loads.Go(func() { openLoop(func() { c.put(otherFollower) }) })
	loads.Go(func() { openLoop(func() { c.get(otherFollower) }) })
	latencies := make([]load.Latencies, len(operations))
	for i, operation := range operations {
		loads.Go(func() { latencies[i] = operation.loop(operation.request) })
	}
	loads.Wait()
	for i, operation := range operations {
		record.latencies(operation.name+", "+conditions, latencies[i])
	}
}
