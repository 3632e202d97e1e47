package soak

import (
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/cluster"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

// A store is the cluster under test.
type store struct {
	Options
	network *network
	cluster *cluster.Cluster
	// The first is the survivor. It is never killed, because a restart would hide its leaks.
	members []*member
	// False for etcd, which has neither a continuous backup nor a memory limit.
	isQuorate bool
}

func startStore(options Options, network *network) *store {
	help := must.Get(process.Run(options.Server, "--help"))
	s := &store{Options: options, network: network, isQuorate: strings.Contains(help, "--backup-url")}
	s.cluster = cluster.New(s.clusterConfig(), 3)
	plugins := strings.Split(options.Backends, ",")
	for i, server := range s.cluster.Members {
		if plugin := plugins[i%len(plugins)]; plugin != "" {
			server.Flags = []string{"--storage-log=" + plugin, "--storage-state=" + plugin}
		}
		server.Flags = slices.Concat(server.Flags, s.memberFlags(), options.ServerFlags)
		server.Start()
		s.members = append(s.members, newMember(server))
	}
	for _, m := range s.members {
		m.awaitServing()
	}
	return s
}

func (s *store) clusterConfig() cluster.Config {
	certificate := s.network.certificate
	return cluster.Config{Executable: s.Server, Dir: s.Dir, Host: s.network.host, ClientTLS: certificate, PeerTLS: certificate}
}

// memberFlags returns the flags of the three members. The member that is restored from their backup does not get them.
func (s *store) memberFlags() []string {
	// As kubeadm sets it. Otherwise, the watch of an idle resource resumes at a compacted revision, also on etcd.
	flags := []string{"--watch-progress-notify-interval=5s"}
	if !s.isQuorate {
		return flags
	}
	return append(flags,
		fmt.Sprintf("--memory-limit=%dMiB", s.MemoryLimitMiB),
		"--backup-url="+s.backupURL(),
		fmt.Sprint("--backup-retention=", s.KillInterval),
		// With this interval, each member takes some of the snapshots.
		fmt.Sprint("--backup-snapshot-interval=", s.KillInterval*2/5))
}

// killLeaders kills the leader in the middle of each kill interval, and returns the number of kills. The two other
// members take turns as the victim, which leads until it is killed. The survivor leads for the rest of the interval, so
// that it spends equal times in both roles, and every interval puts the same load on it.
func (s *store) killLeaders(begin time.Time) (kills int) {
	survivor := s.members[0]
	for ; kills < int(s.Duration/s.KillInterval); kills++ {
		if time.Since(begin) > s.Duration {
			churnRuns.failf("the restarts were so slow that there was time for only %d kills", kills)
			break
		}
		victim := s.members[1+kills%2]
		s.makeLeader(victim)
		time.Sleep(time.Until(begin.Add(time.Duration(kills)*s.KillInterval + s.KillInterval/2)))
		s.makeLeader(victim) // An overloaded machine can cause elections.
		victim.kill()
		killed := time.Now()
		survivor.read("any")
		failover := time.Since(killed)
		time.Sleep(s.KillInterval / 30)
		victim.server.Start()
		victim.awaitServing()
		log.Printf("killed the leader %s; reads resumed after %.1f s, and on %[1]s after %.1[3]f s",
			victim.name, failover.Seconds(), time.Since(killed).Seconds())
		s.makeLeader(survivor)
		time.Sleep(time.Until(begin.Add(time.Duration(kills+1) * s.KillInterval)))
	}
	return kills
}

// makeLeader transfers the leadership to a member, unless it is the leader.
func (s *store) makeLeader(target *member) {
	must.Succeed(retry(func(ctx context.Context) error {
		status, err := target.Status(ctx, target.server.ClientURL)
		if err != nil || status.Leader == target.id {
			return err
		}
		for _, m := range s.members {
			if m.id == status.Leader {
				_, err := m.MoveLeader(ctx, target.id)
				return err
			}
		}
		return fmt.Errorf("%s has no leader", target.name)
	}))
}

// awaitExpiry waits until the leases of all keys with a prefix have expired.
func (s *store) awaitExpiry(prefix string) {
	time.Sleep(s.eventTTL())
	churnRuns.require(retry(func(context.Context) error {
		if count := s.members[0].read(prefix, clientv3.WithPrefix(), clientv3.WithCountOnly()).Count; count > 0 {
			return fmt.Errorf("%d keys in %s have not expired", count, prefix)
		}
		return nil
	}))
}

// stop stops the members, and checks their peak memory use. The exit of a member would have ended the run at once.
func (s *store) stop(kills int) {
	membersRun.notef("%d leader kills in %v", kills, s.Duration)
	var peaks []float64
	for _, m := range s.members {
		m.kill()
		peaks = append(peaks, m.peakMiB)
	}
	if s.isQuorate {
		memoryFits.notef("peak RSS of %.0f MiB", peaks)
		if slices.Max(peaks) > float64(s.MemoryLimitMiB) {
			memoryFits.failf("the peak RSS is %.0f MiB", slices.Max(peaks))
		}
	}
}

func (s *store) deleteData() {
	for _, m := range s.members {
		must.Succeed(os.RemoveAll(s.path(m.name)))
	}
	must.Succeed(os.RemoveAll(s.path("restored")))
	must.Succeed(os.RemoveAll(s.path("backup")))
}
