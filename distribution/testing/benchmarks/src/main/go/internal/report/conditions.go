package report

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
	"time"

	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

// Conditions describe a run.
type Conditions struct {
	Command string   `json:"command"`          // without local paths
	Commit  string   `json:"commit,omitempty"` // only of a published run
	Date    string   `json:"date"`
	Machine string   `json:"machine"`
	Java    string   `json:"java,omitempty"`
	Servers []Server `json:"servers"` // one or two
}

// A Server is a system that is measured.
type Server struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
}

// New returns an empty report for a run that starts now, on this machine.
func New(command, java string, servers []Server) *Report {
	return &Report{Conditions: Conditions{
		Command: command,
		Date:    time.Now().UTC().Format(time.DateOnly),
		Machine: describeMachine(),
		Java:    java,
		Servers: servers,
	}}
}

var processorPattern = regexp.MustCompile(`model name\s*: (.*)`)

func describeMachine() string {
	processor := runtime.GOARCH
	if match := processorPattern.FindStringSubmatch(readProc("cpuinfo")); match != nil {
		processor = match[1]
	}
	memoryKiB, _ := process.Sum(readProc("meminfo"), "MemTotal:")
	kernel, _, _ := strings.Cut(strings.TrimSpace(readProc("sys/kernel/osrelease")), "-")
	return fmt.Sprintf("%d x %s, %.0f GiB, Linux %s", runtime.NumCPU(), processor, memoryKiB/(1<<20), kernel)
}

func readProc(file string) string { return string(must.Get(os.ReadFile("/proc/" + file))) }
