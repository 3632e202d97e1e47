// Package process runs servers as child processes, and reads their resource usage from /proc. Every error is fatal.
package process

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	"benchmarks/internal/must"
)

// A Process is a server that must run until it is stopped. If the server exits by itself, this program fails, because
// its clients would wait forever. If this program ends, the kernel kills the server.
type Process struct {
	pid      int
	stopping atomic.Bool
	exited   chan struct{}
}

// Start starts a server. Its standard error is appended to a log file. So is its standard output, unless the command
// has another destination for it.
//
// Each server is started by a thread of its own. If prepareThread is not nil, it runs on that thread first, and can set
// attributes that the server inherits.
func Start(command *exec.Cmd, logPath string, prepareThread func()) *Process {
	logFile := must.Get(os.OpenFile(logPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600))
	defer logFile.Close()
	command.Stderr = logFile
	if command.Stdout == nil {
		command.Stdout = logFile
	}
	command.Env = slices.DeleteFunc(command.Environ(), configuresEtcd)
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}

	started := make(chan *Process)
	go func() {
		// The kernel sends Pdeathsig when this thread ends. The thread is never unlocked, so Go does not reuse it.
		runtime.LockOSThread()
		if prepareThread != nil {
			prepareThread()
		}
		must.Succeed(command.Start())
		p := &Process{pid: command.Process.Pid, exited: make(chan struct{})}
		started <- p
		err := command.Wait()
		if !p.stopping.Load() {
			log.Fatalf("%s has exited (%v); see %s", command.Path, err, logPath)
		}
		close(p.exited)
	}()
	return <-started
}

func configuresEtcd(variable string) bool { return strings.HasPrefix(variable, "ETCD") }

// Stop sends a signal, and waits for the server to exit. It does nothing if the server has already been stopped.
func (p *Process) Stop(signal syscall.Signal) {
	p.StopBy(func() error { return syscall.Kill(p.pid, signal) })
}

// StopBy is like Stop, but calls a function that makes the server exit.
func (p *Process) StopBy(requestExit func() error) {
	if !p.stopping.Swap(true) {
		must.Succeed(requestExit())
	}
	<-p.exited
}

// Run runs a program to its end, and returns its standard output and error. An error includes that output.
func Run(program string, arguments ...string) (string, error) {
	output, err := exec.Command(program, arguments...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", program, strings.Join(arguments, " "), err, output)
	}
	return string(output), nil
}
