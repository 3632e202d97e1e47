package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"benchmarks/internal/must"
)

const (
	writerCount = 20
	// Precedes the unique ID of a write in the stored value.
	writeIDMarker = "soak write #"
	// The share of the scheduled writes that must be acknowledged.
	minAcknowledged = 0.9
)

// A write is a request to the API server. Unless it was acknowledged, it may take effect at any later time, or never.
type write struct {
	key          string
	id           int64
	deletes      bool
	acknowledged bool
	revision     int64 // of an acknowledged put
	sent         time.Time
	latency      time.Duration
}

// A slot holds one object after another. Names are never reused, so a delayed write cannot affect a later object.
type slot struct {
	name    string // empty while there is no object
	version int64  // 0 after an indeterminate write
}

// A writer makes one write at a time, to objects that nobody else changes.
type writer struct {
	api    *apiServer
	id     int
	random *rand.Rand
	slots  map[resource][]slot
	writes []write
}

func newWriter(api *apiServer, id int) *writer {
	count := *objects / writerCount
	return &writer{api: api, id: id, random: rand.New(rand.NewPCG(*seed, uint64(id))),
		slots: map[resource][]slot{configMaps: make([]slot, count-count/5), leases: make([]slot, count/5)}}
}

// run writes on a fixed schedule, and catches up after a delay. Of the writes, 60% go to ConfigMaps, 30% go to Leases,
// and 10% create Events.
func (w *writer) run(begin time.Time) {
	end := begin.Add(*duration)
	for i := w.id; ; i += writerCount {
		time.Sleep(time.Until(begin.Add(time.Duration(i) * time.Second / time.Duration(*rate))))
		if time.Now().After(end) {
			return
		}
		r := configMaps
		switch choice := w.random.IntN(10); {
		case choice == 0:
			w.change(events, &slot{})
			continue
		case choice <= 3:
			r = leases
		}
		w.change(r, &w.slots[r][w.random.IntN(len(w.slots[r]))])
	}
}

// change creates, updates or deletes the object in a slot. An update requires the last acknowledged version. An object
// whose version is unknown is deleted.
func (w *writer) change(r resource, s *slot) {
	request := write{id: int64(len(w.writes)*writerCount + w.id + 1), sent: time.Now()}
	method, url, indeterminate := "PUT", w.api.urlOf(r)+"/"+s.name, s.name != "" && s.version == 0
	switch {
	case s.name == "":
		method, url, s.name = "POST", w.api.urlOf(r), fmt.Sprint("object-", request.id)
	case indeterminate || w.random.IntN(5) == 0:
		method, request.deletes = "DELETE", true
	}
	var body []byte
	if !request.deletes {
		body = w.newObject(r, *s, request.id)
	}
	limited, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	response, err := w.api.send(limited, method, url, body)
	request.key, request.acknowledged, request.latency = r.keyPrefix()+s.name, err == nil, time.Since(request.sent)

	status, _ := errors.AsType[statusError](err)
	switch {
	case err == nil && request.deletes, indeterminate && status.code == http.StatusNotFound:
		*s = slot{}
	case err == nil:
		var stored object
		must.Succeed(json.Unmarshal(response, &stored))
		s.version, request.revision = stored.Metadata.ResourceVersion, stored.Metadata.ResourceVersion
	case !indeterminate && (status.code == http.StatusNotFound || status.code == http.StatusConflict):
		writesSurvive.failf("%s of %s at version %d: %v", method, request.key, s.version, err)
		fallthrough
	default:
		s.version = 0
	}
	w.writes = append(w.writes, request)
}

// newObject returns an object with 1 to 6 kB of random text.
func (w *writer) newObject(r resource, s slot, writeID int64) []byte {
	noise := make([]byte, 750+w.random.IntN(3750))
	for i := range noise {
		noise[i] = byte(w.random.Uint32())
	}
	var o object
	o.Metadata.Name, o.Metadata.ResourceVersion = s.name, s.version
	o.Metadata.Annotations = map[string]string{
		"payload": fmt.Sprint(writeIDMarker, writeID, " ", base64.StdEncoding.EncodeToString(noise)),
	}
	if r == events {
		o.InvolvedObject = map[string]string{"namespace": namespace}
	}
	return must.Get(json.Marshal(o))
}

func checkWrites(writers []*writer, revisions []revision) {
	var writes []write
	for _, w := range writers {
		writes = append(writes, w.writes...)
	}
	writesSurvive.require(compareWrites(writes, revisions))
	var latencies []time.Duration
	for _, w := range writes {
		if w.acknowledged {
			latencies = append(latencies, w.latency.Round(time.Millisecond))
		}
	}
	count, scheduled := len(latencies), duration.Seconds()*float64(*rate)
	writesSurvive.notef("%d acknowledged, %d not", count, len(writes)-count)
	if float64(count) < minAcknowledged*scheduled {
		churnRuns.failf("%d of %.0f writes were acknowledged", count, scheduled)
	}
	if count > 0 {
		slices.Sort(latencies)
		churnRuns.notef("%.1f per second; median %v, p99 %v, maximum %v",
			float64(count)/duration.Seconds(), latencies[count/2], latencies[count*99/100], latencies[count-1])
	}
}

// compareWrites checks that the history contains every acknowledged write, each put at the acknowledged revision. It
// may also contain each indeterminate write once, and the expiry of Events after their TTL, but nothing else.
func compareWrites(writes []write, revisions []revision) error {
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
			case r.seen.Sub(created[c.key]) < eventTTL()-time.Second: // The API server rounds TTLs to seconds.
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
