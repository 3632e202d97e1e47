// Package process runs servers as child processes, and reads their resource usage from /proc. Every error is fatal.
package process

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"benchmarks/internal/must"
)

// A Process is a server that must run until it is stopped.
type Process struct {
	process  *os.Process
	stopping atomic.Bool
	exited   chan struct{}
}

// Start starts a server and appends its output to a file. If the server exits by itself, this program fails. The server
// is killed when the calling thread ends, so the caller must be locked to its thread.
func Start(logPath, executable string, arguments ...string) *Process {
	logFile, err := os.OpenFile(logPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must.Succeed(err)
	defer logFile.Close()
	command := exec.Command(executable, arguments...)
	command.Stdout, command.Stderr = logFile, logFile
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must.Succeed(command.Start())
	p := &Process{process: command.Process, exited: make(chan struct{})}
	go func() {
		// Clients would wait forever for a server that has crashed.
		if err := command.Wait(); !p.stopping.Load() {
			log.Fatalf("%s has exited (%v); see %s", executable, err, logPath)
		}
		close(p.exited)
	}()
	return p
}

// Stop sends a signal, and waits for the server to exit.
func (p *Process) Stop(signal syscall.Signal) {
	p.stopping.Store(true)
	must.Succeed(p.process.Signal(signal))
	<-p.exited
}

// CPUMillis returns the user and system time since the start.
func (p *Process) CPUMillis() float64 {
	fields := strings.Fields(p.read("stat"))
	return (parse(fields[13]) + parse(fields[14])) * 10
}

// MachineIdleTime returns the time since the boot for which a core was idle or waited for I/O, as the mean of all cores.
func MachineIdleTime() time.Duration {
	stat := string(must.Get(os.ReadFile("/proc/stat")))
	fields, cores := strings.Fields(stat), strings.Count(stat, "\ncpu")
	return time.Duration(parse(fields[4])+parse(fields[5])) * 10 * time.Millisecond / time.Duration(cores)
}

// ResidentMiB returns the resident set size.
func (p *Process) ResidentMiB() float64 { return p.number("status", "VmRSS:") / 1024 }

// AnonymousMiB returns the resident memory that is not backed by files.
func (p *Process) AnonymousMiB() float64 { return p.number("status", "RssAnon:") / 1024 }

// PeakResidentMiB returns the highest resident set size since the start or ResetPeakResident.
func (p *Process) PeakResidentMiB() float64 { return p.number("status", "VmHWM:") / 1024 }

// ResetPeakResident lowers the peak to the current resident set size.
func (p *Process) ResetPeakResident() {
	must.Succeed(os.WriteFile(p.path("clear_refs"), []byte("5"), 0))
}

// WrittenMiB returns the amount written to disk since the start.
func (p *Process) WrittenMiB() float64 { return p.number("io", "write_bytes:") / (1 << 20) }

// Threads returns the number of operating system threads.
func (p *Process) Threads() float64 { return p.number("status", "Threads:") }

// FileDescriptors returns the number of open files and sockets.
func (p *Process) FileDescriptors() float64 {
	entries, err := os.ReadDir(p.path("fd"))
	must.Succeed(err)
	return float64(len(entries))
}

// Deprioritize gives all threads of the server the lowest CPU priority.
func (p *Process) Deprioritize() {
	for _, thread := range must.Get(os.ReadDir(p.path("task"))) {
		// The thread may have ended.
		_ = syscall.Setpriority(syscall.PRIO_PROCESS, int(parse(thread.Name())), 19)
	}
}

// HasLocalPort returns whether one of the server's TCP sockets has this local port.
func (p *Process) HasLocalPort(port int) bool {
	// A descriptor can be closed at any time, so errors are ignored.
	descriptors, _ := filepath.Glob(p.path("fd/*"))
	open := map[string]bool{}
	for _, descriptor := range descriptors {
		target, _ := os.Readlink(descriptor)
		open[target] = true
	}
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		content, _ := os.ReadFile(table)
		for line := range strings.Lines(string(content)) {
			fields := strings.Fields(line)
			if strings.HasSuffix(fields[1], fmt.Sprintf(":%04X", port)) && open["socket:["+fields[9]+"]"] {
				return true
			}
		}
	}
	return false
}

// Sum adds up the values of the lines of a /proc file, or of metrics in the Prometheus text format, that start with a
// prefix. It also reports whether there is such a line. Label values must not contain spaces.
func Sum(text, prefix string) (sum float64, found bool) {
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, prefix) {
			sum, found = sum+parse(strings.Fields(line)[1]), true
		}
	}
	return sum, found
}

func (p *Process) path(file string) string { return fmt.Sprintf("/proc/%d/%s", p.process.Pid, file) }

func (p *Process) read(file string) string {
	content, err := os.ReadFile(p.path(file))
	must.Succeed(err)
	return string(content)
}

func (p *Process) number(file, label string) float64 {
	value, found := Sum(p.read(file), label)
	if !found {
		log.Fatalf("%s has no %s", p.path(file), label)
	}
	return value
}

func parse(number string) float64 {
	value, err := strconv.ParseFloat(number, 64)
	must.Succeed(err)
	return value
}
