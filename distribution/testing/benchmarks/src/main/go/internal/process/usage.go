package process

import (
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"benchmarks/internal/must"
)

// clockTick is the unit of the times in /proc.
const clockTick = 10 * time.Millisecond

// CPUTime returns the user and system time since the start.
func (p *Process) CPUTime() time.Duration {
	fields := strings.Fields(read(p.path("stat")))
	user, system := parse(fields[13]), parse(fields[14])
	return time.Duration(user+system) * clockTick
}

// ResidentMiB returns the resident set size.
func (p *Process) ResidentMiB() float64 { return p.number("status", "VmRSS:") / 1024 }

// PeakResidentMiB returns the highest resident set size since the start.
func (p *Process) PeakResidentMiB() float64 { return p.number("status", "VmHWM:") / 1024 }

// AnonymousMiB returns the resident memory that is not backed by files.
func (p *Process) AnonymousMiB() float64 { return p.number("status", "RssAnon:") / 1024 }

// WrittenMiB returns the amount written to disk since the start.
func (p *Process) WrittenMiB() float64 { return p.number("io", "write_bytes:") / (1 << 20) }

// ContextSwitches returns how often the threads that exist now have left a CPU.
func (p *Process) ContextSwitches() (total float64) {
	for _, file := range must.Get(filepath.Glob(p.path("task/*/status"))) {
		status, _ := os.ReadFile(file) // The thread may have exited.
		for _, label := range []string{"voluntary_ctxt_switches:", "nonvoluntary_ctxt_switches:"} {
			switches, _ := Sum(string(status), label)
			total += switches
		}
	}
	return total
}

// ReadsAndWrites returns the number of system calls that have read or written a file or a socket.
func (p *Process) ReadsAndWrites() float64 {
	return p.number("io", "syscr:") + p.number("io", "syscw:")
}

// Threads returns the number of operating system threads.
func (p *Process) Threads() float64 { return p.number("status", "Threads:") }

// FileDescriptors returns the number of open files and sockets.
func (p *Process) FileDescriptors() float64 {
	return float64(len(must.Get(os.ReadDir(p.path("fd")))))
}

// A Group is a set of processes whose resource usage is reported together.
type Group []*Process

// CPUTime returns the CPU time of all processes.
func (g Group) CPUTime() (total time.Duration) {
	for _, p := range g {
		total += p.CPUTime()
	}
	return total
}

// Total adds up a kind of usage, such as (*Process).ResidentMiB.
func (g Group) Total(usage func(*Process) float64) (total float64) {
	for _, p := range g {
		total += usage(p)
	}
	return total
}

// Mean returns a kind of usage per process.
func (g Group) Mean(usage func(*Process) float64) float64 { return g.Total(usage) / float64(len(g)) }

// MachineIdleTime returns the time since the boot for which a core was idle or waited for I/O, as the mean of all cores.
func MachineIdleTime() time.Duration {
	stat := read("/proc/stat")
	fields := strings.Fields(stat)
	idle, ioWait := parse(fields[4]), parse(fields[5])
	cores := strings.Count(stat, "\ncpu")
	return time.Duration(idle+ioWait) * clockTick / time.Duration(cores)
}

// Sum adds up the values of the lines of a /proc file, or of metrics in the Prometheus text format, that start with a
// prefix. It also reports whether there is such a line. Label values must not contain spaces.
func Sum(text, prefix string) (sum float64, found bool) {
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, prefix) {
			sum += parse(strings.Fields(line)[1])
			found = true
		}
	}
	return sum, found
}

func (p *Process) path(file string) string { return fmt.Sprintf("/proc/%d/%s", p.pid, file) }

func (p *Process) number(file, label string) float64 {
	value, found := Sum(read(p.path(file)), label)
	if !found {
		log.Fatalf("%s has no %s", p.path(file), label)
	}
	return value
}

func read(path string) string { return string(must.Get(os.ReadFile(path))) }

func parse(number string) float64 { return must.Get(strconv.ParseFloat(number, 64)) }
