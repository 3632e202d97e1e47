package compare

import (
	"cmp"
	"os"
	"slices"
	"testing"
	"time"

	"benchmarks/internal/report"
	"benchmarks/internal/scenario"
)

// .ci/install-tools puts etcd here.
var (
	etcdPath   = os.ExpandEnv("$HOME/.cache/quorate/etcd-3.7.5/etcd")
	etcdV2Path = os.ExpandEnv("$HOME/.cache/quorate/etcd-3.4/etcd")
)

func allParts() Parts { return slices.Concat(Main(), Throughput(), Interfaces(etcdV2Path)) }

// shrink gives a scenario sizes with which it takes seconds.
func shrink(s scenario.Scenario) {
	lowRate := func(l *scenario.LowRate) {
		l.Duration, l.SettleTime, l.WarmUpRequests = 100*time.Millisecond, 0, min(l.WarmUpRequests, 24)
	}
	switch s := s.(type) {
	case *scenario.Production:
		s.Objects, s.SettleTime = 200, 0
	case *scenario.Light:
		lowRate(&s.LowRate)
	case *scenario.Latency:
		lowRate(&s.LowRate)
		s.FirstRequests = 24
	case *scenario.Footprint:
		s.BurstUpdates, s.Duration = 48, 100*time.Millisecond
	case *scenario.Scale:
		s.Keys, s.Watchers, s.HistoryMB = 1000, 10, 2
	case *scenario.Throughput:
		s.Callers, s.Duration = 4, 0
	case *scenario.ColdStart:
		lowRate(&s.LowRate)
	case *scenario.Interfaces:
		s.Few, s.Many, s.Duration = 2, 20, 0
	case *scenario.V2:
		s.Many, s.Duration = 20, 0
	}
}

// A wrong name would otherwise end a comparison only after most of an hour. The test checks no value, because the
// values depend on the machine.
func TestEveryRowSelectsAResultOfItsScenario(t *testing.T) {
	if _, err := os.Stat(etcdPath); err != nil {
		t.Fatalf("%v; run .ci/install-tools", err)
	}
	// A busy machine must not cause an election.
	server := scenario.Server{Name: "etcd", Executable: etcdPath, Flags: []string{"--election-timeout=3000"}}
	c := New(allParts(), server, server, t.TempDir())
	measurements := map[scenario.Scenario]report.Measurement{}
	for _, p := range c.parts {
		server.Executable = cmp.Or(p.etcdExecutable, etcdPath)
		for _, s := range []scenario.Scenario{p.scenario, p.onXodus} {
			if s == nil {
				continue
			}
			if measurements[s] == nil {
				shrink(s)
				measurements[s] = c.run(s, server)
			}
			for _, r := range p.rows {
				if _, found := measurements[s][r.source()]; !found {
					t.Errorf("%q selects %q, which its scenario does not report", p.key(r), r.source())
				}
			}
		}
	}
}

func TestRowsAreDistinct(t *testing.T) {
	keys := allParts().Keys()
	for i, key := range keys {
		if slices.Contains(keys[:i], key) {
			t.Errorf("%q occurs twice", key)
		}
	}
}
