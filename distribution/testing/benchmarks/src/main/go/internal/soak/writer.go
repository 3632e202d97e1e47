package soak

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"benchmarks/internal/must"
)

const (
	writerCount = 20
	// Precedes the unique ID of a write in the stored value.
	writeIDMarker = "soak write #"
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
	Options
	api    *apiServer
	id     int
	random *rand.Rand
	slots  map[resource][]slot
	writes []write
}

func newWriter(options Options, api *apiServer, id int) *writer {
	count := options.Objects / writerCount
	return &writer{
		Options: options,
		api:     api,
		id:      id,
		random:  rand.New(rand.NewPCG(options.Seed, uint64(id))),
		slots:   map[resource][]slot{configMaps: make([]slot, count-count/5), leases: make([]slot, count/5)},
	}
}

// run writes on a fixed schedule, and catches up after a delay. Of the writes, 60% go to ConfigMaps, 30% go to Leases,
// and 10% create Events.
func (w *writer) run(begin time.Time) {
	end := begin.Add(w.Duration)
	for i := w.id; ; i += writerCount {
		time.Sleep(time.Until(begin.Add(time.Duration(i) * time.Second / time.Duration(w.Rate))))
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
	method, url := "PUT", w.api.urlOf(r)+"/"+s.name
	indeterminate := s.name != "" && s.version == 0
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
	ctx, cancel := context.WithTimeout(background, time.Minute)
	defer cancel()
	response, err := w.api.send(ctx, method, url, body)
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
