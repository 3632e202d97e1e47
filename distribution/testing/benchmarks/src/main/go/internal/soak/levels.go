package soak

import (
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

const (
	samplesPerKill = 60
	mebibyte       = 1 << 20
)

// A gauge is a kind of resource usage. It is level if it rises by at most the larger of its tolerances.
type gauge struct {
	name               string
	relative, absolute float64
	// Whether a restart resets it, so that only the survivor shows a leak.
	perProcess bool
}

var (
	anonymous   = gauge{name: "anonymous MiB", relative: 0.05, perProcess: true}
	heap        = gauge{name: "heap MiB", relative: 0.1, perProcess: true}
	reserved    = gauge{name: "reserved MiB", relative: 0.1, perProcess: true}
	threads     = gauge{name: "threads", absolute: 2, perProcess: true}
	descriptors = gauge{name: "file descriptors", relative: 0.05, perProcess: true}
	disk        = gauge{name: "disk MiB", relative: 0.1}
)

// A series is a gauge of a member or of the backup.
type series struct {
	subject string
	gauge
}

type sample struct {
	series
	elapsed time.Duration
	value   float64
}

// recordSamples samples the resource usage until the churn ends, and also writes it to samples.csv.
func (s *store) recordSamples(begin time.Time) (samples []sample) {
	file := must.Get(os.Create(s.path("samples.csv")))
	defer file.Close()
	must.Get(fmt.Fprintln(file, "seconds,subject,gauge,value"))
	ticker := time.NewTicker(s.KillInterval / samplesPerKill)
	defer ticker.Stop()
	for ; time.Since(begin) < s.Duration; <-ticker.C {
		elapsed := time.Since(begin)
		record := func(subject string, g gauge, value float64) {
			samples = append(samples, sample{series{subject, g}, elapsed, value})
			must.Get(fmt.Fprintf(file, "%.1f,%s,%s,%.2f\n", elapsed.Seconds(), subject, g.name, value))
		}
		for _, m := range s.members {
			s.sample(m, func(g gauge, value float64) { record(m.name, g, value) })
		}
		if s.isQuorate {
			record("backup", disk, diskMiB(s.path("backup")))
		}
	}
	return samples
}

func (s *store) sample(m *member, record func(gauge, float64)) {
	record(disk, diskMiB(s.path(m.name)))
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if !m.serving {
		return
	}
	record(anonymous, m.server.AnonymousMiB())
	record(threads, m.server.Threads())
	record(descriptors, m.server.FileDescriptors())
	metrics := string(s.network.get(m.server.ClientURL + "/metrics"))
	metric := func(prefix string) float64 {
		value, found := process.Sum(metrics, prefix)
		if !found {
			log.Fatalf("%s does not report %s", m.name, prefix)
		}
		return value
	}
	if !s.isQuorate {
		record(heap, metric("go_memstats_heap_alloc_bytes ")/mebibyte)
		return
	}
	record(heap, metric(`jvm_memory_used_bytes{area="heap"}`)/mebibyte)
	record(reserved, metric("quorate_memory_used_bytes{")/mebibyte)
	if metric("quorate_backup_gaps_total ") > 0 {
		backupMatches.failf("%s reports a gap in the backup", m.name)
	}
}

// diskMiB returns the space that is allocated to the files in a directory. It skips files that disappear meanwhile.
func diskMiB(directory string) (total float64) {
	must.Succeed(filepath.Walk(directory, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			total += float64(info.Sys().(*syscall.Stat_t).Blocks) * 512 / mebibyte
		} else if os.IsNotExist(err) {
			return nil
		}
		return err
	}))
	return total
}

// checkLevels compares the last quarter of the run with the one before it.
func checkLevels(samples []sample, survivor string, duration time.Duration) {
	var order []series
	third, fourth := map[series][]float64{}, map[series][]float64{}
	for _, s := range samples {
		if s.perProcess && s.subject != survivor {
			continue
		}
		if !slices.Contains(order, s.series) {
			order = append(order, s.series)
		}
		switch 4 * s.elapsed / duration {
		case 2:
			third[s.series] = append(third[s.series], s.value)
		case 3:
			fourth[s.series] = append(fourth[s.series], s.value)
		}
	}
	for _, s := range order {
		v := newVerdict(fmt.Sprintf("%s: level %s", s.subject, s.name))
		if min(len(third[s]), len(fourth[s])) < 10 {
			v.failf("too few samples")
			continue
		}
		before, after := levelOf(third[s]), levelOf(fourth[s])
		v.notef("floor %.1f, then %.1f; median %.1f, then %.1f", before.floor, after.floor, before.median, after.median)
		if s.hasRisen(before, after) {
			v.failf("%s", v.evidence)
		}
	}
}

// A level summarizes a gauge over a period. The floor is the 10th percentile, which ignores brief dips.
type level struct{ floor, median float64 }

func levelOf(values []float64) level {
	sorted := slices.Sorted(slices.Values(values))
	return level{sorted[len(sorted)/10], sorted[len(sorted)/2]}
}

// hasRisen reports whether both the floor and the median have risen, as they do with a leak. The phase of a sawtooth
// moves only its median much, and spikes move neither.
func (g gauge) hasRisen(before, after level) bool {
	return min(after.floor-before.floor, after.median-before.median) > max(g.absolute, g.relative*before.floor)
}
