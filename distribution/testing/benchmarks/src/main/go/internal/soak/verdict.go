package soak

import (
	"fmt"
	"log"
	"os"
	"sync/atomic"
	"text/tabwriter"

	"benchmarks/internal/must"
)

// A verdict is one row of the summary. Any goroutine may fail it.
type verdict struct {
	name, evidence string
	failures       atomic.Int64
}

var (
	verdicts []*verdict

	membersRun    = newVerdict("no member exits")
	churnRuns     = newVerdict("writes are served")
	writesSurvive = newVerdict("no acknowledged write is lost")
	membersAgree  = newVerdict("members have the same data")
	backupMatches = newVerdict("backup restores that data")
	etcdWatches   = newVerdict("etcd watches are complete")
	kubeWatches   = newVerdict("Kubernetes watches are complete")
	cacheWatches  = newVerdict("API server's watches do not end")
	memoryFits    = newVerdict("memory stays within the limit")
)

func newVerdict(name string) *verdict {
	v := &verdict{name: name}
	verdicts = append(verdicts, v)
	return v
}

// failf records a failure. Only the first few are logged, because one defect can cause thousands.
func (v *verdict) failf(format string, arguments ...any) {
	if v.failures.Add(1) <= 5 {
		log.Printf("FAILED %q: %s", v.name, fmt.Sprintf(format, arguments...))
	}
}

// require records an error, if any, as a failure.
func (v *verdict) require(err error) {
	if err != nil {
		v.failf("%v", err)
	}
}

// notef sets the evidence in the summary. A verdict without evidence or failures is shown as skipped.
func (v *verdict) notef(format string, arguments ...any) {
	v.evidence = fmt.Sprintf(format, arguments...)
}

func printSummary() (passed bool) {
	passed = true
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	for _, v := range verdicts {
		result := "ok"
		if v.failures.Load() > 0 {
			result, passed = "FAILED", false
		} else if v.evidence == "" {
			result = "skipped"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", v.name, result, v.evidence)
	}
	must.Succeed(table.Flush())
	return passed
}
