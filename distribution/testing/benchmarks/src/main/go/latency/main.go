// The latency benchmark: starts members that are a given round-trip time (RTT) apart, and measures requests through
// etcd's Go client. Each client is next to one member, as kube-apiserver is.
//
// Each result is a line on standard output: the operation, the name of a Report.Metric and the value, separated by
// tabs. A failed request or a change of leader ends the program with status 1, which kills the members.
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
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"benchmarks/internal/load"
	"benchmarks/internal/must"
)

const (
	rate       = 100 // puts per second on each member, and as many gets
	warmUpRate = 500 // requests per second on the cluster
	timeLimit  = 5 * time.Minute
)

var (
	server      = flag.String("server", "", "the etcd executable")
	dir         = flag.String("dir", "", "directory for the members' data and logs")
	memberCount = flag.Int("members", 3, "cluster size; at least 3")
	rtt         = flag.Duration("rtt", 20*time.Millisecond, "round-trip time between any two members")
	fsyncDelay  = flag.Duration("fsync-delay", 0, "time added to every fsync and fdatasync")
	warmUp      = flag.Duration("warm-up", 14*time.Second, "unmeasured time before the measurement")
	duration    = flag.Duration("duration", 15*time.Second, "measurement window")

	ctx   = context.Background()
	value = strings.Repeat("v", 1000)
)

// The arguments after "--" are flags for the members.
func main() {
	runtime.LockOSThread() // The members are killed when the thread that started them ends.
	flag.Parse()
	time.AfterFunc(*warmUp+*duration+timeLimit, func() { log.Fatal("the cluster does not respond") })
	if *fsyncDelay > 0 {
		delaySyncs(*fsyncDelay)
	}
	members := startCluster()
	load.OpenLoop(warmUpRate, *warmUp*2/3, func() { members[rand.N(len(members))].put() })
	load.OpenLoop(warmUpRate, *warmUp/3, func() { members[rand.N(len(members))].get() })

	status := members[0].status()
	i := slices.IndexFunc(members, func(m member) bool { return m.status().Header.MemberId == status.Leader })
	if i < 0 {
		log.Fatal("the cluster has no leader; use an idle machine")
	}
	members[0], members[i] = members[i], members[0]
	results := measure(members[0], members[1], members[2:])
	if members[0].status().RaftTerm != status.RaftTerm {
		log.Fatal("there was an election during the measurement; use an idle machine")
	}
	fmt.Print(results)
	for _, m := range members {
		m.Stop(syscall.SIGKILL)
	}
}

// measure runs all operations at the same time, and returns the lines of the results.
func measure(leader, follower member, others []member) string {
	lease := must.Get(follower.Grant(ctx, int64((*duration + timeLimit).Seconds()))).ID
	events := follower.Watch(ctx, "/watched", clientv3.WithCreatedNotify())
	<-events
	mutex := concurrency.NewMutex(must.Get(concurrency.NewSession(follower.Client)), "/lock")

	var loads sync.WaitGroup
	open := func(request func()) []time.Duration { return load.OpenLoop(rate, *duration, request) }
	for _, m := range others {
		loads.Go(func() { open(m.put) })
		loads.Go(func() { open(m.get) })
	}
	operations := []struct {
		name    string
		loop    func(request func()) []time.Duration
		request func()
	}{
		{"put through the leader", open, leader.put},
		{"put through a follower", open, follower.put},
		{"get on the leader", open, leader.get},
		{"get on a follower", open, follower.get},
		{"put until the event on a follower", closedLoop, func() {
			loads.Go(func() { must.Get(leader.Put(ctx, "/watched", value)) })
			if response := <-events; len(response.Events) != 1 {
				log.Fatalf("expected one event, but got %d (%v)", len(response.Events), response.Err())
			}
		}},
		{"lock and unlock through a follower", closedLoop, func() { must.Succeed(mutex.Lock(ctx)); must.Succeed(mutex.Unlock(ctx)) }},
		{"renewal through a follower", closedLoop, func() { must.Get(follower.KeepAliveOnce(ctx, lease)) }},
	}
	lines := make([]string, len(operations))
	for i, operation := range operations {
		loads.Go(func() {
			latencies := slices.Sorted(slices.Values(operation.loop(operation.request)))
			n := len(latencies)
			lines[i] = fmt.Sprintf("%[1]s\tP50\t%[2]d\n%[1]s\tP99\t%[3]d\n",
				operation.name, latencies[n/2].Microseconds(), latencies[n*99/100].Microseconds())
		})
	}
	loads.Wait()
	return strings.Join(lines, "")
}

// closedLoop sends one request at a time. Random pauses keep it out of phase with the replication rounds.
func closedLoop(request func()) (latencies []time.Duration) {
	for end := time.Now().Add(*duration); time.Now().Before(end); {
		time.Sleep(rand.N(*rtt*2 + 20*time.Millisecond))
		latencies = append(latencies, load.Timed(request))
	}
	return latencies
}
