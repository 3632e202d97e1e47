package soak

import (
	"fmt"
	"strings"
	"time"

	"benchmarks/internal/load"
)

// minAcknowledged is the share of the scheduled writes that must be acknowledged.
const minAcknowledged = 0.9

// checkWrites checks that no acknowledged write is lost, and that enough writes were acknowledged.
func checkWrites(options Options, writers []*writer, revisions []revision) {
	var writes []write
	for _, w := range writers {
		writes = append(writes, w.writes...)
	}
	writesSurvive.require(compareWrites(writes, revisions, options.eventTTL()))
	var latencies load.Latencies
	for _, w := range writes {
		if w.acknowledged {
			latencies = append(latencies, w.latency.Round(time.Millisecond))
		}
	}
	count, scheduled := len(latencies), options.Duration.Seconds()*float64(options.Rate)
	writesSurvive.notef("%d acknowledged, %d not", count, len(writes)-count)
	if float64(count) < minAcknowledged*scheduled {
		churnRuns.failf("%d of %.0f writes were acknowledged", count, scheduled)
	}
	if count > 0 {
		churnRuns.notef("%.1f per second; median %v, p99 %v, maximum %v",
			float64(count)/options.Duration.Seconds(), latencies.Percentile(50), latencies.Percentile(99), latencies.Percentile(100))
	}
}

// compareWrites checks that the history contains every acknowledged write, each put at the acknowledged revision. It
// may also contain each indeterminate write once, and the expiry of Events after their TTL, but nothing else.
func compareWrites(writes []write, revisions []revision, eventTTL time.Duration) error {
	puts, deletes, created := map[int64]write{}, map[string]write{}, map[string]time.Time{}
	for _, w := range writes {
		if w.deletes {
			deletes[w.key] = w // Only the last attempt can have been acknowledged.
		} else {
			puts[w.id] = w
		}
	}
	for _, r := range revisions {
		for _, c := range r.changes {
			_, requested := deletes[c.key]
			switch put := puts[c.writeID]; {
			case !strings.Contains(c.key, "/"+namespace+"/"):
			case !c.deleted:
				if put.key != c.key || put.acknowledged && put.revision != c.revision {
					return fmt.Errorf("%+v does not match the write %+v", c, put)
				}
				delete(puts, c.writeID)
				created[c.key] = put.sent
			case requested:
				delete(deletes, c.key)
			case !strings.HasPrefix(c.key, events.keyPrefix()):
				return fmt.Errorf("nobody requested %+v", c)
			case r.seen.Sub(created[c.key]) < eventTTL-time.Second: // The API server rounds TTLs to seconds.
				return fmt.Errorf("%s expired after only %v", c.key, r.seen.Sub(created[c.key]))
			}
		}
	}
	for _, w := range writes {
		if _, missing := puts[w.id]; w.acknowledged && (missing || deletes[w.key].id == w.id) {
			return fmt.Errorf("the history lacks %+v", w)
		}
	}
	return nil
}
