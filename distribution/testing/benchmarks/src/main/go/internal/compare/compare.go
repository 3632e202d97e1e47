// Package compare measures the published comparisons with etcd. Each is a fixed selection from the results of the
// scenarios.
package compare

import (
	"cmp"
	"log"

	"benchmarks/internal/report"
	"benchmarks/internal/scenario"
)

// A part is a run of a scenario on each server, and the rows that are published from it.
type part struct {
	title    string
	scenario scenario.Scenario
	onXodus  scenario.Scenario // if set, Quorate runs this scenario instead, on the xodus backend
	rows     []row

	etcdExecutable string // if set, replaces the etcd of the comparison
}

// Parts are the content of a comparison, in the order in which it is measured and published.
type Parts []part

// A row gives a result of a scenario its published label.
type row struct {
	label     string
	operation string
	metric    report.Metric
	suffix    string // follows both the operation and the title of the part
}

func (r row) source() report.Key {
	return report.Key{Measure: r.operation + r.suffix, Metric: r.metric}
}

func (p part) key(r row) report.Key {
	return report.Key{Scenario: p.title + r.suffix, Measure: r.label, Metric: r.metric}
}

// A Comparison of two servers.
type Comparison struct {
	quorate, etcd scenario.Server
	dir           string
	parts         Parts
}

// New returns a comparison that creates its data directories in dir.
func New(parts Parts, quorate, etcd scenario.Server, dir string) *Comparison {
	return &Comparison{quorate: quorate, etcd: etcd, dir: dir, parts: parts}
}

// Keys returns the rows of the comparison, in their published order.
func (parts Parts) Keys() (keys []report.Key) {
	for _, p := range parts {
		for _, r := range p.rows {
			keys = append(keys, p.key(r))
		}
	}
	return keys
}

// MeasureRound adds one round to a report. The servers alternate within the round, so that both values of a ratio see
// the same machine. Parts share a run if they have the same scenario, server and backend.
func (c *Comparison) MeasureRound(round int, results *report.Report) {
	type run struct {
		scenario scenario.Scenario
		server   string
	}
	runs := map[run]report.Measurement{}
	measure := func(p part, server scenario.Server) report.Measurement {
		if server.Name == c.etcd.Name {
			server.Executable = cmp.Or(p.etcdExecutable, server.Executable)
		} else if p.onXodus != nil {
			server.Flags = []string{"--storage-log=xodus", "--storage-state=xodus"}
			return c.run(p.onXodus, server)
		}
		key := run{p.scenario, server.Name}
		if runs[key] == nil {
			runs[key] = c.run(p.scenario, server)
		}
		return runs[key]
	}
	for _, p := range c.parts {
		log.Print(p.title)
		for _, server := range report.InRound(round, []scenario.Server{c.quorate, c.etcd}) {
			measurement := measure(p, server)
			for _, r := range p.rows {
				results.Add(server.Name, p.key(r), measurement.Value(r.source()))
			}
		}
	}
}

func (c *Comparison) run(s scenario.Scenario, server scenario.Server) report.Measurement {
	measurement := report.Measurement{}
	scenario.Run(s, server, c.dir, func(key report.Key, value float64) { measurement[key] = value })
	return measurement
}
