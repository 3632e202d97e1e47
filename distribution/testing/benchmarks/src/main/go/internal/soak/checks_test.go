package soak

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"
)

const eventTTL = 30 * time.Second

var (
	keyA     = configMaps.keyPrefix() + "a"
	eventKey = events.keyPrefix() + "e"

	putA    = change{key: keyA, revision: 2, writeID: 1}
	updateA = change{key: keyA, revision: 3, writeID: 2}
	deleteA = change{key: keyA, revision: 4, deleted: true}
)

func revisionsOf(changes ...change) (revisions []revision) {
	for _, c := range changes {
		revisions = append(revisions, revision{changes: []change{c}})
	}
	return revisions
}

func expect(t *testing.T, scenario string, valid bool, err error) {
	t.Helper()
	if valid != (err == nil) {
		t.Errorf("%s: the check returned %v", scenario, err)
	}
}

func TestHistoryRejectsGapsDuplicatesAndDisagreement(t *testing.T) {
	add := func(changes ...change) error {
		h := &history{delivered: map[string]int64{}}
		expect(t, "first watch", true, h.add("m0", []change{putA, updateA}))
		return h.add("m1", changes)
	}
	expect(t, "complete", true, add(putA, updateA, deleteA))
	expect(t, "gap", false, add(putA, deleteA))
	expect(t, "duplicate", false, add(putA, updateA, putA))
	expect(t, "duplicate within a revision", false, add(putA, putA))
	expect(t, "other value", false, add(change{key: keyA, revision: 2, writeID: 1, checksum: 7}))
}

func TestStoredKeysMustFollowFromHistory(t *testing.T) {
	stored := map[string]change{keyA: putA}
	expect(t, "equal", true, compareKeys(revisionsOf(putA), stored))
	expect(t, "lost put", false, compareKeys(revisionsOf(putA), nil))
	expect(t, "lost update", false, compareKeys(revisionsOf(putA, updateA), stored))
	expect(t, "lost delete", false, compareKeys(revisionsOf(putA, deleteA), stored))
}

func TestHistoryMustContainAcknowledgedWrites(t *testing.T) {
	put := write{key: keyA, id: 1, acknowledged: true, revision: 2}
	indeterminate := write{key: keyA, id: 2}
	deletion := write{key: keyA, id: 3, acknowledged: true, deletes: true}
	all := []write{put, indeterminate, deletion}
	expect(t, "indeterminate write applied", true, compareWrites(all, revisionsOf(putA, updateA, deleteA), eventTTL))
	expect(t, "indeterminate write dropped", true, compareWrites(all, revisionsOf(putA, deleteA), eventTTL))
	expect(t, "applied twice", false, compareWrites(all, revisionsOf(putA, updateA, updateA, deleteA), eventTTL))
	expect(t, "lost put", false, compareWrites(all, revisionsOf(updateA, deleteA), eventTTL))
	expect(t, "lost delete", false, compareWrites(all, revisionsOf(putA), eventTTL))
	expect(t, "other revision", false, compareWrites(all[:1], revisionsOf(change{key: keyA, revision: 3, writeID: 1}), eventTTL))
	expect(t, "unrequested put", false, compareWrites(all[:1], revisionsOf(putA, updateA), eventTTL))
	expect(t, "unrequested delete", false, compareWrites(all[:1], revisionsOf(putA, deleteA), eventTTL))
}

func TestEventsMustNotExpireEarly(t *testing.T) {
	expireAfter := func(age time.Duration) error {
		revisions := revisionsOf(change{key: eventKey, revision: 2, writeID: 1}, change{key: eventKey, revision: 3, deleted: true})
		revisions[1].seen = time.Time{}.Add(age)
		return compareWrites([]write{{key: eventKey, id: 1, acknowledged: true, revision: 2}}, revisions, eventTTL)
	}
	expect(t, "on time", true, expireAfter(eventTTL))
	expect(t, "early", false, expireAfter(eventTTL/2))
}

func TestKubeWatchMustMatchHistory(t *testing.T) {
	added := `{"type":"ADDED","object":{"metadata":{"name":"a","resourceVersion":"2"}}}`
	deleted := `{"type":"DELETED","object":{"metadata":{"name":"a","resourceVersion":"4"}}}`
	receive := func(messages ...string) error {
		w, decoder := &kubeWatch{resource: configMaps}, json.NewDecoder(strings.NewReader(strings.Join(messages, "")))
		for range messages {
			w.receive(decoder)
		}
		return w.compareWith(revisionsOf(putA, change{key: eventKey, revision: 3}, deleteA))
	}
	expect(t, "complete", true, receive(added, deleted))
	expect(t, "gap", false, receive(deleted))
	expect(t, "behind", false, receive(added))
	expect(t, "duplicate", false, receive(added, deleted, deleted))
	expect(t, "closed", false, receive(added, deleted, ""))
	expect(t, "expired", false, receive(added, deleted, `{"type":"ERROR","object":{"metadata":{},"message":"too old"}}`))
}

func TestLeakIsDetectedUnderSawtooth(t *testing.T) {
	const quarter = 180 // samples
	for period := 7.0; period <= quarter; period++ {
		for _, leak := range []float64{0, 60} { // per quarter
			var values []float64
			for i := range 2 * quarter {
				values = append(values, 200+100*math.Mod(float64(i), period)/period+leak*float64(i)/quarter)
			}
			if disk.hasRisen(levelOf(values[:quarter]), levelOf(values[quarter:])) != (leak > 0) {
				t.Errorf("period %v, leak %v: %v, then %v", period, leak, levelOf(values[:quarter]), levelOf(values[quarter:]))
			}
		}
	}
}
