package coordination

import (
	"benchmarks/internal/process"
	"benchmarks/internal/report"
)

// A count is a total of a group that grows with each operation. Unlike a time, it hardly depends on the machine.
type count struct {
	label string
	total func(*group) float64
}

var counts = []count{
	{"KiB allocated", func(g *group) float64 { return g.sum("ALLOCATED_BYTES") / 1024 }},
	{"Context switches", func(g *group) float64 { return g.processes().Total((*process.Process).ContextSwitches) }},
	{"Read and write system calls", func(g *group) float64 { return g.processes().Total((*process.Process).ReadsAndWrites) }},
	{"Log entries", func(g *group) float64 { return g.instances[0].counter("LOG_INDEX") }},
}

var compiledMethods = report.Key{Scenario: "At the end", Measure: "Compiled methods per JVM", Metric: report.Count}

func (g *group) sum(counter string) (total float64) {
	for _, in := range g.instances {
		total += in.counter(counter)
	}
	return total
}

// countKeys returns a row for each of the counts, or none if the workload is not counted.
func (w workload) countKeys() (keys []report.Key) {
	if w.operation == "" {
		return nil
	}
	for _, c := range counts {
		keys = append(keys, report.Key{Scenario: "One " + w.operation, Measure: c.label, Metric: report.Count})
	}
	return keys
}

// runCounted runs a workload, adds its counts for one operation to a measurement, and returns its rate.
func (g *group) runCounted(w workload, measurement report.Measurement) float64 {
	keys := w.countKeys()
	for i, key := range keys {
		measurement[key] = counts[i].total(g)
	}
	rate := g.run(w)
	for i, key := range keys {
		measurement[key] = (counts[i].total(g) - measurement[key]) / (rate * g.LoadDuration.Seconds())
	}
	return rate
}
