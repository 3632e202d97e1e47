// Package process runs servers as child processes, and reads their resource usage from /proc. Every error is fatal.
package process

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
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
	check(err)
	defer logFile.Close()
	command := exec.Command(executable, arguments...)
	command.Stdout, command.Stderr = logFile, logFile
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(command.Start())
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
	check(p.process.Signal(signal))
	<-p.exited
}

// CPUMillis returns the user and system time since the start.
func (p *Process) CPUMillis() float64 {
	fields := strings.Fields(p.read("stat"))
	return (parse(fields[13]) + parse(fields[14])) * 10
}

// AnonymousMiB returns the resident memory that is not backed by files.
func (p *Process) AnonymousMiB() float64 { return p.number("status", "RssAnon:") / 1024 }

// PeakResidentMiB returns the highest resident set size since the start or ResetPeakResident.
func (p *Process) PeakResidentMiB() float64 { return p.number("status", "VmHWM:") / 1024 }

// ResetPeakResident lowers the peak to the current resident set size.
func (p *Process) ResetPeakResident() { check(os.WriteFile(p.path("clear_refs"), []byte("5"), 0)) }

// WrittenMiB returns the amount written to disk since the start.
func (p *Process) WrittenMiB() float64 { return p.number("io", "write_bytes:") / (1 << 20) }

// Threads returns the number of operating system threads.
func (p *Process) Threads() float64 { return p.number("status", "Threads:") }

// FileDescriptors returns the number of open files and sockets.
func (p *Process) FileDescriptors() float64 {
	entries, err := os.ReadDir(p.path("fd"))
	check(err)
	return float64(len(entries))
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
	check(err)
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
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
