// Package coordination measures the locks and puts of one or three application JVMs that each embed a server: a Quorate
// member, or ZooKeeper with Curator. The application is the Java code of this module.
package coordination

import (
	"log"
	"os"
	"path/filepath"
	"time"

	"benchmarks/internal/load"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
	"benchmarks/internal/report"
)

// PublishedDuration is the duration of each load for which the names of the rows are true.
const PublishedDuration = 8 * time.Second

// Systems are the servers that the application can embed.
var Systems = []report.Server{{Name: "quorate"}, {Name: "zookeeper"}}

// The phases of a measurement.
const (
	plainStart  = "Start"
	cachedStart = "Start with an AOT cache"
	fresh       = "First half minute"
	warm        = "Second minute"
	single      = "One JVM, first half minute"
)

// A workload is a constant of Instance.Load in the application, and its published label. Its operation
// is named only if that is counted.
type workload struct{ name, label, operation string }

var workloads = []workload{
	{"OWN_LOCK", "Uncontended locks per second", "uncontended lock"},
	{"SHARED_LOCK", "Contended locks per second", "contended lock"},
	{"PUT", "Puts per second, 1 thread", "put"},
	{"CONCURRENT_PUTS", "Puts per second, 16 threads", ""},
}

var finalMemory = report.Key{Scenario: "At the end", Measure: "Anonymous memory per JVM", Metric: report.Anonymous}

func startTime(phase string) report.Key {
	return report.Key{Scenario: phase, Measure: "Time until the first write", Metric: report.Millis}
}

func startCPU(phase string) report.Key {
	return report.Key{Scenario: phase, Measure: "CPU time until the first write", Metric: report.ServerCPU}
}

func (w workload) rate(phase string) report.Key {
	return report.Key{Scenario: phase, Measure: w.label, Metric: report.RequestsPerSecond}
}

// Keys returns the rows of the benchmark, in their published order.
func Keys() []report.Key {
	keys := []report.Key{startTime(plainStart), startCPU(plainStart), startTime(cachedStart), startCPU(cachedStart)}
	for _, phase := range []string{fresh, warm, single} {
		for _, w := range workloads {
			keys = append(keys, w.rate(phase))
		}
	}
	for _, w := range workloads {
		keys = append(keys, w.countKeys()...)
	}
	return append(keys, compiledMethods, finalMemory)
}

// A Benchmark runs the application with each of the Systems.
type Benchmark struct {
	application Application
	dir         string
}

// New records an AOT cache for each system, in a new directory under parentDir. Close deletes that directory.
func New(application Application, parentDir string) *Benchmark {
	b := &Benchmark{application: application, dir: must.Get(os.MkdirTemp(parentDir, "coordination-"))}
	for _, system := range Systems {
		b.recordAOTCache(system.Name)
	}
	return b
}

// Close deletes the AOT caches.
func (b *Benchmark) Close() { must.Succeed(os.RemoveAll(b.dir)) }

func (b *Benchmark) aotCache(system string) string { return filepath.Join(b.dir, system+".aot") }

// recordAOTCache lets one of three instances record a cache until its first write.
func (b *Benchmark) recordAOTCache(system string) {
	log.Printf("recording an AOT cache for %s in %s", system, b.dir)
	g := b.application.newGroup(system, b.dir, clusterSize)
	defer g.stop()
	g.instances[0].jvmOptions = []string{"-XX:AOTCacheOutput=" + b.aotCache(system)}
	g.start()
	g.instances[0].exit() // A JVM writes its cache when it exits normally.
	must.Get(os.Stat(b.aotCache(system)))
}

// MeasureRound adds one round to a report.
func (b *Benchmark) MeasureRound(round int, results *report.Report) {
	for _, system := range report.InRound(round, Systems) {
		log.Printf("measuring %s in %s", system.Name, b.dir)
		measurement := report.Measurement{}
		b.measureWorkloads(system.Name, measurement)
		b.measureSingleInstance(system.Name, measurement)
		b.measureCachedStart(system.Name, measurement)
		for _, key := range Keys() {
			results.Add(system.Name, key, measurement.Value(key))
		}
	}
}

// measureWorkloads measures a start, and the first and the third pass over all workloads.
func (b *Benchmark) measureWorkloads(system string, measurement report.Measurement) {
	g := b.application.newGroup(system, b.dir, clusterSize)
	defer g.stop()
	measureStart(g, plainStart, measurement)
	for _, w := range workloads {
		measurement[w.rate(fresh)] = g.run(w)
	}
	for _, w := range workloads {
		g.run(w)
	}
	for _, w := range workloads {
		measurement[w.rate(warm)] = g.runCounted(w, measurement)
	}
	measurement[finalMemory] = g.processes().Mean((*process.Process).AnonymousMiB)
	measurement[compiledMethods] = g.sum("COMPILED_METHODS") / clusterSize
}

// measureSingleInstance measures the first pass over all workloads in a cluster of one instance.
func (b *Benchmark) measureSingleInstance(system string, measurement report.Measurement) {
	g := b.application.newGroup(system, b.dir, 1)
	defer g.stop()
	g.start()
	for _, w := range workloads {
		measurement[w.rate(single)] = g.run(w)
	}
}

func (b *Benchmark) measureCachedStart(system string, measurement report.Measurement) {
	g := b.application.newGroup(system, b.dir, clusterSize)
	defer g.stop()
	for _, in := range g.instances {
		in.jvmOptions = []string{"-XX:AOTCache=" + b.aotCache(system)}
	}
	measureStart(g, cachedStart, measurement)
}

func measureStart(g *group, phase string, measurement report.Measurement) {
	measurement[startTime(phase)] = report.InMillis(load.Timed(g.start))
	measurement[startCPU(phase)] = report.InMillis(g.processes().CPUTime())
}
