package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

// With gRPC's default backoff, a watch could resume so late that its revision has been compacted.
var reconnectEverySecond = grpc.WithConnectParams(grpc.ConnectParams{
	Backoff: backoff.Config{BaseDelay: time.Second, MaxDelay: time.Second}, MinConnectTimeout: 20 * time.Second,
})

// A member is a server, and a client that connects only to it and outlives its restarts.
type member struct {
	*clientv3.Client
	name, clientURL, peerURL string
	flags                    []string
	id                       uint64

	mutex   sync.Mutex       // keeps the process from being stopped while it is sampled
	process *process.Process // nil unless the member serves requests
	peakMiB float64          // of the processes that have been stopped
}

type cluster struct {
	network *network
	// The first is the survivor. It is never killed, because a restart would hide its leaks.
	members []*member
	// False for etcd, which has neither a continuous backup nor a memory limit.
	isQuorate bool
}

func startCluster(network *network) *cluster {
	help := string(must.Get(exec.Command(*server, "--help").CombinedOutput()))
	c := &cluster{network: network, isQuorate: strings.Contains(help, "--backup-url")}
	var peers []string
	for i := range 3 {
		m := c.newMember(fmt.Sprint("m", i), i)
		c.members, peers = append(c.members, m), append(peers, m.name+"="+m.peerURL)
	}
	// As kubeadm sets it. Otherwise, the watch of an idle resource resumes at a compacted revision, also on etcd.
	flags := []string{"--watch-progress-notify-interval=5s", "--initial-cluster=" + strings.Join(peers, ",")}
	if c.isQuorate {
		// With this snapshot interval, each member takes some of the snapshots.
		flags = append(flags, fmt.Sprintf("--memory-limit=%dMiB", *memoryLimit), "--backup-url="+backupURL(),
			fmt.Sprint("--backup-retention=", *killInterval), fmt.Sprint("--backup-snapshot-interval=", *killInterval*2/5))
	}
	plugins := strings.Split(*backends, ",")
	for i, m := range c.members {
		if plugin := plugins[i%len(plugins)]; plugin != "" {
			m.flags = append(m.flags, "--storage-log="+plugin, "--storage-state="+plugin)
		}
		m.flags = slices.Concat(m.flags, flags, flag.Args())
	}
	start(c.members...)
	return c
}

func backupURL() string { return "file://" + path("backup") }

func (c *cluster) newMember(name string, index int) *member {
	n := c.network
	m := &member{name: name, clientURL: n.url(2479 + 100*index), peerURL: n.url(2480 + 100*index)}
	m.Client = must.Get(clientv3.New(clientv3.Config{Endpoints: []string{m.clientURL}, TLS: n.tls, Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{reconnectEverySecond}}))
	m.flags = []string{
		"--name=" + name, "--data-dir=" + path(name),
		"--listen-client-urls=" + m.clientURL, "--advertise-client-urls=" + m.clientURL,
		"--listen-peer-urls=" + m.peerURL, "--initial-advertise-peer-urls=" + m.peerURL,
	}
	for _, prefix := range []string{"--", "--peer-"} {
		m.flags = append(m.flags, prefix+"cert-file="+n.certFile, prefix+"key-file="+n.keyFile,
			prefix+"trusted-ca-file="+n.certFile, prefix+"client-cert-auth")
	}
	return m
}

// start starts members, and returns when each has served a linearizable read.
func start(members ...*member) {
	var processes []*process.Process
	for _, m := range members {
		processes = append(processes, process.Start(path(m.name+".log"), *server, m.flags...))
	}
	for i, m := range members {
		m.id = m.read("any").Header.MemberId
		m.mutex.Lock()
		m.process = processes[i]
		m.mutex.Unlock()
	}
}

func (m *member) kill() {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.peakMiB = max(m.peakMiB, m.process.PeakResidentMiB())
	m.process.Stop(syscall.SIGKILL)
	m.process = nil
}

func (m *member) read(key string, options ...clientv3.OpOption) (response *clientv3.GetResponse) {
	must.Succeed(retry(func(ctx context.Context) (err error) {
		if response, err = m.Get(ctx, key, options...); err != nil {
			return fmt.Errorf("%s does not serve reads: %w", m.name, err)
		}
		return nil
	}))
	return response
}

// killLeaders kills the leader in the middle of each kill interval, and returns the number of kills. The two other
// members take turns as the victim, which leads until it is killed. The survivor leads for the rest of the interval, so
// that it spends equal times in both roles, and every interval puts the same load on it.
func (c *cluster) killLeaders(begin time.Time) (kills int) {
	survivor := c.members[0]
	for ; kills < int(*duration / *killInterval); kills++ {
		if time.Since(begin) > *duration {
			churnRuns.failf("the restarts were so slow that there was time for only %d kills", kills)
			break
		}
		victim := c.members[1+kills%2]
		c.makeLeader(victim)
		time.Sleep(time.Until(begin.Add(time.Duration(kills)**killInterval + *killInterval/2)))
		c.makeLeader(victim) // An overloaded machine can cause elections.
		victim.kill()
		killed := time.Now()
		survivor.read("any")
		failover := time.Since(killed)
		time.Sleep(*killInterval / 30)
		start(victim)
		log.Printf("killed the leader %s; reads resumed after %.1f s, and on %[1]s after %.1[3]f s",
			victim.name, failover.Seconds(), time.Since(killed).Seconds())
		c.makeLeader(survivor)
		time.Sleep(time.Until(begin.Add(time.Duration(kills+1) * *killInterval)))
	}
	return kills
}

// makeLeader transfers the leadership to a member, unless it is the leader.
func (c *cluster) makeLeader(target *member) {
	must.Succeed(retry(func(ctx context.Context) error {
		status, err := target.Status(ctx, target.clientURL)
		if err != nil || status.Leader == target.id {
			return err
		}
		for _, m := range c.members {
			if m.id == status.Leader {
				_, err := m.MoveLeader(ctx, target.id)
				return err
			}
		}
		return fmt.Errorf("%s has no leader", target.name)
	}))
}

// awaitExpiry waits until the leases of all keys with a prefix have expired.
func (c *cluster) awaitExpiry(prefix string) {
	time.Sleep(eventTTL())
	churnRuns.require(retry(func(context.Context) error {
		if count := c.members[0].read(prefix, clientv3.WithPrefix(), clientv3.WithCountOnly()).Count; count > 0 {
			return fmt.Errorf("%d keys in %s have not expired", count, prefix)
		}
		return nil
	}))
}

// A state is the content of a member that receives no writes.
type state struct {
	revision, compactRevision int64
	hash                      uint32 // of the versions between those revisions
	keys                      map[string]change
}

func (m *member) state() state {
	response := m.read("", clientv3.WithPrefix())
	hash := must.Get(m.HashKV(ctx, m.clientURL, response.Header.Revision))
	s := state{response.Header.Revision, hash.CompactRevision, hash.Hash, map[string]change{}}
	for _, kv := range response.Kvs {
		s.keys[string(kv.Key)] = newChange(kv, false)
	}
	return s
}

func (s state) String() string {
	return fmt.Sprintf("%d keys, hash %08x of revisions %d to %d", len(s.keys), s.hash, s.compactRevision, s.revision)
}

func (m *member) compareWith(expected state) error {
	if actual := m.state(); actual.String() != expected.String() || !maps.Equal(actual.keys, expected.keys) {
		return fmt.Errorf("%s has different data: %v, instead of %v", m.name, actual, expected)
	}
	return nil
}

// checkMembersAgree returns the final state.
func (c *cluster) checkMembersAgree() (final state) {
	// A write of the stopped API server may still be in flight.
	membersAgree.require(retry(func(context.Context) error {
		final = c.members[0].state()
		for _, m := range c.members {
			if err := m.compareWith(final); err != nil {
				return err
			}
		}
		return nil
	}))
	membersAgree.notef("%v", final)
	if final.compactRevision <= 0 {
		churnRuns.failf("the API server has never compacted")
	}
	return final
}

// checkBackup verifies all objects of the backup, and starts a new member from it.
func (c *cluster) checkBackup(final state) {
	if !c.isQuorate {
		return
	}
	etcdutl, restored := filepath.Join(filepath.Dir(*server), "etcdutl"), c.newMember("restored", len(c.members))
	time.Sleep(10 * time.Second) // The backup normally lags by less than a second.
	backupMatches.require(execute(etcdutl, "backups", "verify", backupURL()))
	if err := execute(etcdutl, "backups", "restore", backupURL(), "--data-dir", path(restored.name), "--name", restored.name,
		"--initial-advertise-peer-urls", restored.peerURL, "--initial-cluster", restored.name+"="+restored.peerURL); err != nil {
		backupMatches.require(err)
		return
	}
	start(restored)
	defer restored.kill()
	backupMatches.require(restored.compareWith(final))
	backupMatches.notef("%v", restored.state())
}

// stop stops the members, and checks their peak memory use. The exit of a member would have ended the run at once.
func (c *cluster) stop(kills int) {
	membersRun.notef("%d leader kills in %v", kills, *duration)
	var peaks []float64
	for _, m := range c.members {
		m.kill()
		peaks = append(peaks, m.peakMiB)
	}
	if c.isQuorate {
		memoryFits.notef("peak RSS of %.0f MiB", peaks)
		if slices.Max(peaks) > float64(*memoryLimit) {
			memoryFits.failf("the peak RSS is %.0f MiB", slices.Max(peaks))
		}
	}
}

func (c *cluster) deleteData() {
	for _, m := range c.members {
		must.Succeed(os.RemoveAll(path(m.name)))
	}
	must.Succeed(os.RemoveAll(path("restored")))
	must.Succeed(os.RemoveAll(path("backup")))
}
