package soak

import (
	"context"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/must"
)

// firstRevision is that of the first write to a new cluster.
const firstRevision = 2

// A change is a put or the deletion of one key.
type change struct {
	key      string
	revision int64
	deleted  bool
	checksum uint32 // of the value
	writeID  int64  // of the request that caused a put, or 0 if the API server wrote on its own
}

var writeIDPattern = regexp.MustCompile(writeIDMarker + `(\d+)`)

func newChange(kv *mvccpb.KeyValue, deleted bool) change {
	c := change{key: string(kv.Key), revision: kv.ModRevision, deleted: deleted, checksum: crc32.ChecksumIEEE(kv.Value)}
	if match := writeIDPattern.FindSubmatch(kv.Value); match != nil {
		c.writeID = must.Get(strconv.ParseInt(string(match[1]), 10, 64))
	}
	return c
}

// A history holds every change of the cluster, as watches of all keys report them. Thread-safe.
type history struct {
	mutex     sync.Mutex
	revisions []revision       // from firstRevision, without gaps
	delivered map[string]int64 // for each watch, the number of revisions
}

type revision struct {
	changes []change
	seen    time.Time
}

func recordHistory(s *store) *history {
	h := &history{delivered: map[string]int64{}}
	for _, m := range s.members {
		h.delivered[m.name] = 0
	}
	for _, m := range s.members {
		go h.follow(m)
	}
	return h
}

// follow watches all keys on one member. The client resumes the watch when that member has restarted.
func (h *history) follow(m *member) {
	var err error
	for response := range m.Watch(background, "", clientv3.WithPrefix(), clientv3.WithRev(firstRevision)) {
		var changes []change
		for _, event := range response.Events {
			changes = append(changes, newChange(event.Kv, event.Type == mvccpb.DELETE))
		}
		if err = response.Err(); err == nil {
			err = h.add(m.name, changes)
		}
		if err != nil {
			break
		}
	}
	etcdWatches.failf("the watch on %s has ended: %v", m.name, err)
}

// add records one response of a watch. It must continue that watch without a gap or a duplicate, and agree with the
// other watches.
func (h *history) add(watch string, changes []change) error {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	for len(changes) > 0 {
		index := h.delivered[watch]
		count := 0
		for count < len(changes) && changes[count].revision == firstRevision+index {
			count++
		}
		switch {
		case count == 0:
			return fmt.Errorf("expected revision %d, but got %+v", firstRevision+index, changes[0])
		case index == int64(len(h.revisions)):
			h.revisions = append(h.revisions, revision{changes[:count], time.Now()})
		case !slices.Equal(changes[:count], h.revisions[index].changes):
			return fmt.Errorf("got %+v, but another watch got %+v", changes[:count], h.revisions[index].changes)
		}
		h.delivered[watch]++
		changes = changes[count:]
	}
	return nil
}

// snapshot returns the revisions so far.
func (h *history) snapshot() []revision {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return h.revisions
}

// checkLeadsTo checks that every watch reaches the final revision, and that the changes result in the final keys.
func (h *history) checkLeadsTo(final state) {
	etcdWatches.require(retry(func(context.Context) error {
		h.mutex.Lock()
		defer h.mutex.Unlock()
		for watch, count := range h.delivered {
			if last := firstRevision + count - 1; last != final.revision && etcdWatches.failures.Load() == 0 {
				return fmt.Errorf("the watch on %s is at revision %d of %d", watch, last, final.revision)
			}
		}
		return nil
	}))
	etcdWatches.notef("%d revisions on each member", len(h.snapshot()))
	writesSurvive.require(compareKeys(h.snapshot(), final.keys))
}

// compareKeys replays revisions, and compares the result with the stored keys.
func compareKeys(revisions []revision, stored map[string]change) error {
	expected := map[string]change{}
	for _, r := range revisions {
		for _, c := range r.changes {
			if c.deleted {
				delete(expected, c.key)
			} else {
				expected[c.key] = c
			}
		}
	}
	for key, c := range expected {
		if stored[key] != c {
			return fmt.Errorf("the last change of a key is %+v, but the store has %+v", c, stored[key])
		}
	}
	if len(stored) != len(expected) {
		return fmt.Errorf("the store has %d keys that were deleted or never written", len(stored)-len(expected))
	}
	return nil
}
