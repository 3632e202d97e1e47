package main

import (
	"fmt"
	"log"
	"slices"
	"time"

	"benchmarks/internal/process"
)

// saturatedPercent is the CPU use above which latency is mostly the wait for a core.
const saturatedPercent = 70

func report(operation, metric string, value float64) {
	fmt.Printf("%s\t%s\t%.1f\n", operation, metric, value)
}

func reportLatencies(operation string, latencies []time.Duration) {
	slices.Sort(latencies)
	report(operation, "P50", float64(latencies[len(latencies)/2].Microseconds()))
	report(operation, "P99", float64(latencies[len(latencies)*99/100].Microseconds()))
}

// reportMachineCPU runs a measurement, and reports the share of all cores that was busy meanwhile.
func reportMachineCPU(operation string, measurement func()) {
	start := time.Now()
	idleBefore := process.MachineIdleTime()
	measurement()
	percent := 100 * (1 - float64(process.MachineIdleTime()-idleBefore)/float64(time.Since(start)))
	report(operation, "MACHINE_CPU", percent)
	if percent > saturatedPercent {
		log.Printf("warning: %.0f%% of the machine's CPU time was in use; lower --rate, or use an idle machine", percent)
	}
}
