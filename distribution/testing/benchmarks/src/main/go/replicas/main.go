// The replicas benchmark: three voters at one site and read replicas at another, through etcd's Go client. It measures
// what the replicas cost the voters, the latency through a replica, and the traffic between the sites.
//
// A failed request or a change of leader ends the program with status 1, which kills the members.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/link"
	"benchmarks/internal/load"
	"benchmarks/internal/must"
)

const (
	rate       = 100 // requests per second
	warmUpRate = 500
	objects    = 60_000
	lists      = 10
	watchers   = 1_000
	updates    = 200
	prefix     = "/objects/"
)

var (
	server     = flag.String("server", "", "Quorate's etcd executable")
	etcd       = flag.String("etcd", "", "etcd's executable, the control of the traffic phase")
	dir        = flag.String("dir", "", "parent of the data directories")
	phases     = flag.String("phases", "latency,traffic", "any of latency and traffic")
	voterRTT   = flag.Duration("voter-rtt", 2*time.Millisecond, "round-trip time between the voters")
	replicaRTT = flag.Duration("replica-rtt", 50*time.Millisecond, "round-trip time between the sites")
	warmUp     = flag.Duration("warm-up", 20*time.Second, "unmeasured time after members have started")
	duration   = flag.Duration("duration", 10*time.Second, "each measurement window")

	ctx   = context.Background()
	value = strings.Repeat("v", 1000)
)

func main() {
	runtime.LockOSThread() // The members are killed when the thread that started them ends.
	flag.Parse()
	if *server == "" || (*etcd == "" && strings.Contains(*phases, "traffic")) {
		log.Fatal("set -server and -etcd; -help lists the options")
	}
	time.AfterFunc(3**warmUp+8**duration+15*time.Minute, func() { log.Fatal("the cluster does not respond") })
	for phase := range strings.SplitSeq(*phases, ",") {
		switch phase {
		case "latency":
			measureLatency()
		case "traffic":
			measureTraffic()
		default:
			log.Fatalf("unknown phase %q; use latency or traffic", phase)
		}
	}
}

func (m *member) put() { must.Get(m.Put(ctx, fmt.Sprint("/keys/", rand.N(1000)), value)) }

func (m *member) get() { must.Get(m.Get(ctx, "/keys/1")) }

// median prints and returns the median latency of a request, in milliseconds.
func median(name string, request func()) float64 {
	latencies := slices.Sorted(slices.Values(load.OpenLoop(rate, *duration, request)))
	millis := func(percent int) float64 { return latencies[len(latencies)*percent/100].Seconds() * 1000 }
	fmt.Printf("%-48s p50 %6.2f ms, p99 %6.2f ms\n", name, millis(50), millis(99))
	return millis(50)
}

func warm(members []*member) {
	load.OpenLoop(warmUpRate, *warmUp*2/3, func() { members[rand.N(len(members))].put() })
	load.OpenLoop(warmUpRate, *warmUp/3, func() { members[rand.N(len(members))].get() })
}

// measureLatency measures the voters before and after they have replicas, so that drift affects both sides.
func measureLatency() {
	c := startCluster(*server)
	defer c.stop()
	term := c.voters[0].status().RaftTerm
	putOnVoters := func() { c.voters[rand.N(3)].put() }
	warm(c.voters)
	before := median("put on the voters, before the replicas", putOnVoters)
	replica := c.addReplica()
	c.addReplica()
	c.addReplica()
	warm(append([]*member{replica, replica, replica}, c.voters...))
	with := median("put on the voters, with three replicas", putOnVoters)
	median("get on the voters, with three replicas", func() { c.voters[rand.N(3)].get() })
	get := median("linearizable get through a replica", replica.get)
	put := median("put through a replica", replica.put)
	// Real replicas do not take the voters' CPU. They still share the disk.
	for _, m := range c.replicas {
		m.Deprioritize()
	}
	yielding := median("put on the voters, with replicas at nice 19", putOnVoters)
	c.removeReplicas()
	after := median("put on the voters, after the replicas", putOnVoters)
	if c.voters[0].status().RaftTerm != term {
		log.Fatal("there was an election during the measurement; use an idle machine")
	}
	rtt := replicaRTT.Seconds() * 1000
	fmt.Printf("put on the voters, with replicas against none: %.2f; at nice 19: %.2f\n", 2*with/(before+after), 2*yielding/(before+after))
	fmt.Printf("round trips of the long link: get %.2f, put %.2f\n", get/rtt, put/rtt)
}

// measureTraffic compares a site that has a replica with one whose clients use etcd's nearest voter.
func measureTraffic() {
	c := startCluster(*server)
	fill(c.voters[0])
	replica := c.addReplica()
	initial := c.long.Bytes.Load()
	listAndWatch(replica.clientPort, c.voters[0])
	replicated := c.long.Bytes.Load() - initial
	c.stop()

	c = startCluster(*etcd)
	defer c.stop()
	fill(c.voters[0])
	remote := link.Listen()
	go link.Relay(remote, c.voters[1].clientPort.Addr(), func(net.Conn) *link.Link { return &c.long })
	listAndWatch(remote, c.voters[0])
	control := c.long.Bytes.Load()
	fmt.Printf("bytes over the long link: replica %d, etcd %d, ratio %.4f\n", replicated, control, float64(replicated)/float64(control))
	fmt.Printf("bytes of the replica's initial copy: %d\n", initial)
}

func fill(m *member) {
	const batch = 100
	for first := 0; first < objects; first += batch {
		var puts []clientv3.Op
		for i := range batch {
			puts = append(puts, clientv3.OpPut(fmt.Sprint(prefix, first+i), value))
		}
		must.Get(m.Txn(ctx).Then(puts...).Commit())
	}
}

// listAndWatch runs the clients of the remote site, while a writer at the voters' site updates objects.
func listAndWatch(port net.Listener, writer *member) {
	var clients []*clientv3.Client
	for range lists {
		client := connect(port)
		defer client.Close()
		clients = append(clients, client)
		if count := len(must.Get(client.Get(ctx, prefix, clientv3.WithPrefix())).Kvs); count != objects {
			log.Fatalf("a list has %d objects instead of %d", count, objects)
		}
	}
	var created, done sync.WaitGroup
	created.Add(watchers)
	for i := range watchers {
		done.Go(func() {
			responses := clients[i%lists].Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
			<-responses
			created.Done()
			for events := 0; events < updates; {
				response, open := <-responses
				if !open || response.Err() != nil {
					log.Fatalf("a watch has ended: %v", response.Err())
				}
				events += len(response.Events)
			}
		})
	}
	created.Wait()
	for i := range updates {
		must.Get(writer.Put(ctx, fmt.Sprint(prefix, i), value))
	}
	done.Wait()
}
