package soak

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/cluster"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

// A state is the content of a member that receives no writes.
type state struct {
	revision, compactRevision int64
	hash                      uint32 // of the versions between those revisions
	keys                      map[string]change
}

func (m *member) state() state {
	response := m.read("", clientv3.WithPrefix())
	hash := must.Get(m.HashKV(background, m.server.ClientURL, response.Header.Revision))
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
func (s *store) checkMembersAgree() (final state) {
	// A write of the stopped API server may still be in flight.
	membersAgree.require(retry(func(context.Context) error {
		final = s.members[0].state()
		for _, m := range s.members {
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
func (s *store) checkBackup(final state) {
	if !s.isQuorate {
		return
	}
	time.Sleep(10 * time.Second) // The backup normally lags by less than a second.
	etcdutl := filepath.Join(filepath.Dir(s.Server), "etcdutl")
	_, err := process.Run(etcdutl, "backups", "verify", s.backupURL())
	backupMatches.require(err)

	server := cluster.New(s.clusterConfig(), 0).Add("restored")
	_, err = process.Run(etcdutl, "backups", "restore", s.backupURL(), "--bump-revision=0",
		"--data-dir", server.DataDir(), "--name", server.Name,
		"--initial-advertise-peer-urls", server.PeerURL, "--initial-cluster", server.Name+"="+server.PeerURL)
	if err != nil {
		backupMatches.require(err)
		return
	}
	server.Start()
	restored := newMember(server)
	restored.awaitServing()
	defer restored.kill()
	backupMatches.require(restored.compareWith(final))
	backupMatches.notef("%v", restored.state())
}
