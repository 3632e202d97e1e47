// The latency benchmark: starts members that are a given round-trip time (RTT) apart, and measures requests through
// etcd's Go client. Each client is next to one member, as kube-apiserver is. With -light, the members are connected
// directly, and the program also measures their CPU time. Each cluster is measured when it is fresh and when it is warm.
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

	"benchmarks/internal/link"
	"benchmarks/internal/load"
	"benchmarks/internal/must"
)

const (
	settleTime    = 5 * time.Second // idle time before each measurement
	warmUpClients = 12              // few, so that batches stay small and the code that runs once per batch gets warm too

	// A JVM compiles its request path during about this many requests of each kind, and three of them saturate two cores
	// meanwhile. Only -light measures that period.
	firstRequests = 3000
)

var (
	server         = flag.String("server", "", "the etcd executable")
	dir            = flag.String("dir", "", "directory for the members' data and logs")
	memberCount    = flag.Int("members", 3, "cluster size; at least 3")
	rtts           = durationsFlag("rtt", "round-trip time between any two members; repeatable")
	fsyncDelays    = durationsFlag("fsync-delay", "time added to every fsync and fdatasync; repeatable")
	valueBytes     = flag.Int("value-bytes", 1000, "size of the values")
	light          = flag.Bool("light", false, "measure one kind of request at a time, without delays")
	footprint      = flag.Bool("footprint", false, "with -light, measure only the memory after a burst of writes")
	rate           = flag.Float64("rate", 20, "requests of each kind per second: on each member, or with -light on the cluster")
	warmUpRequests = flag.Int("warm-up-requests", 0, "puts, gets and renewals between the two measurements, of each kind; 0 skips the second")
	duration       = flag.Duration("duration", 15*time.Second, "measurement window")

	ctx        = context.Background()
	value      string
	lease      clientv3.LeaseID
	peerLink   link.Link
	fsyncDelay link.Delay
)

func durationsFlag(name, usage string) *[]time.Duration {
	var values []time.Duration
	flag.Func(name, usage, func(text string) error {
		value, err := time.ParseDuration(text)
		values = append(values, value)
		return err
	})
	return &values
}

// The arguments after "--" are flags for the members.
func main() {
	runtime.LockOSThread() // The members are killed when the thread that started them ends.
	flag.Parse()
	if len(*rtts) == 0 || len(*fsyncDelays) == 0 {
		log.Fatal("-rtt and -fsync-delay are required")
	}
	value = strings.Repeat("v", *valueBytes)
	timeLimit := time.Hour + time.Duration(10*len(*rtts)*len(*fsyncDelays))**duration
	time.AfterFunc(timeLimit, func() { log.Fatal("the cluster does not respond") })
	if slices.Max(*fsyncDelays) > 0 {
		delaySyncs(&fsyncDelay)
	}
	members := startCluster()
	for _, m := range members {
		defer m.Stop(syscall.SIGKILL)
	}
	if *footprint {
		measureFootprint(members)
		return
	}
	lease = must.Get(members[0].Grant(ctx, int64(timeLimit.Seconds()))).ID
	if !*light {
		warmUp(members, firstRequests)
	}
	measure("fresh", members)
	if *warmUpRequests > 0 {
		warmUp(members, *warmUpRequests)
		measure("warm", members)
	}
}

// warmUp sends all kinds of request that are measured, as fast as the cluster serves them without delays.
func warmUp(members []member, requests int) {
	peerLink.RTT.Set(0)
	fsyncDelay.Set(0)
	var clients sync.WaitGroup
	for i := range warmUpClients {
		m, key := members[i%len(members)], fmt.Sprint("/warm-up/", i, "/")
		clients.Go(func() {
			watchCtx, cancel := context.WithCancel(ctx)
			defer cancel()
			events := m.Watch(watchCtx, key, clientv3.WithPrefix(), clientv3.WithFilterDelete())
			session := must.Get(concurrency.NewSession(m.Client))
			defer session.Close()
			mutex := concurrency.NewMutex(session, key)
			for round := range requests / warmUpClients {
				m.put()
				m.get()
				m.renew()
				if round%20 == 0 {
					lockAndUnlock(mutex)
					<-events
				}
			}
		})
	}
	clients.Wait()
	must.Get(members[0].Compact(ctx, members[0].status().Header.Revision, clientv3.WithCompactPhysical()))
}

// measure prints the results for one age of the cluster. It moves the leader to the front of the members.
func measure(age string, members []member) {
	time.Sleep(settleTime)
	status := members[0].status()
	i := slices.IndexFunc(members, func(m member) bool { return m.status().Header.MemberId == status.Leader })
	if i < 0 {
		log.Fatal("the cluster has no leader; use an idle machine")
	}
	members[0], members[i] = members[i], members[0]
	if *light {
		measureCosts(age, members)
	} else {
		measureDelays(age, members)
	}
	if members[0].status().RaftTerm != status.RaftTerm {
		log.Fatal("there was an election during the measurement; use an idle machine")
	}
}

// measureCosts runs one operation at a time, so that the members' CPU time can be attributed to it.
func measureCosts(age string, members []member) {
	sum := func(usage func(member) float64) (total float64) {
		for _, m := range members {
			total += usage(m)
		}
		return total
	}
	for _, operation := range []struct {
		name    string
		targets []member
		request func(member)
	}{
		{"put", members, member.put},
		{"get", members, member.get},
		{"renewal", members, member.renew},
		{"get on a follower", members[1:], member.get},
		{"renewal through a follower", members[1:], member.renew},
	} {
		name := operation.name + ", " + age
		reportMachineCPU(name, func() {
			before := sum(member.CPUMillis)
			latencies := load.OpenLoop(*rate, *duration, func() { operation.request(operation.targets[rand.N(len(operation.targets))]) })
			report(name, "CPU_PER_REQUEST", (sum(member.CPUMillis)-before)*1000/float64(len(latencies)))
			reportLatencies(name, latencies)
		})
	}
	report("all, "+age, "RSS", sum(member.ResidentMiB))
}

// measureDelays measures each combination of the delays on the same cluster, because a warm-up takes minutes.
func measureDelays(age string, members []member) {
	for _, rtt := range *rtts {
		for _, delay := range *fsyncDelays {
			peerLink.RTT.Set(rtt)
			fsyncDelay.Set(delay)
			conditions := fmt.Sprint(rtt.Milliseconds(), " ms RTT, ")
			if delay > 0 {
				conditions += fmt.Sprint("fsync +", delay.Milliseconds(), " ms, ")
			}
			conditions += age
			reportMachineCPU("all, "+conditions, func() { measureLatencies(conditions, members[0], members[1], members[2:]) })
		}
	}
}

// measureLatencies runs all operations at the same time.
func measureLatencies(conditions string, leader, follower member, others []member) {
	watchCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	events := follower.Watch(watchCtx, "/watched", clientv3.WithCreatedNotify())
	<-events
	mutex := concurrency.NewMutex(must.Get(concurrency.NewSession(follower.Client)), "/lock")

	var loads sync.WaitGroup
	open := func(request func()) []time.Duration { return load.OpenLoop(*rate, *duration, request) }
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
		{"lock and unlock through a follower", closedLoop, func() { lockAndUnlock(mutex) }},
		{"renewal through a follower", closedLoop, follower.renew},
	}
	latencies := make([][]time.Duration, len(operations))
	for i, operation := range operations {
		loads.Go(func() { latencies[i] = operation.loop(operation.request) })
	}
	loads.Wait()
	for i, operation := range operations {
		reportLatencies(operation.name+", "+conditions, latencies[i])
	}
}

func lockAndUnlock(mutex *concurrency.Mutex) {
	must.Succeed(mutex.Lock(ctx))
	must.Succeed(mutex.Unlock(ctx))
}

// closedLoop sends one request at a time. Random pauses keep it out of phase with the replication rounds.
func closedLoop(request func()) (latencies []time.Duration) {
	for end := time.Now().Add(*duration); time.Now().Before(end); {
		time.Sleep(rand.N(peerLink.RTT.Get()*2 + time.Duration(4*float64(time.Second) / *rate)))
		latencies = append(latencies, load.Timed(request))
	}
	return latencies
}
