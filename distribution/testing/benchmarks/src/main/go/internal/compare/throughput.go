package compare

import (
	"benchmarks/internal/report"
	"benchmarks/internal/scenario"
)

// Throughput returns the comparison under full load, and that of a start without an AOT cache.
func Throughput() Parts {
	throughput := scenario.NewThroughput()
	callers := func(title, name string) part {
		put, get := "put, "+name, "get, "+name
		return part{title: title, scenario: throughput, rows: freshAndWarm("", []row{
			newRow("Puts per second", put, report.RequestsPerSecond),
			newRow("CPU time per put", put, report.CPUPerRequest),
			newRow("Put latency, p99", put, report.P99),
			newRow("Gets per second", get, report.RequestsPerSecond),
			newRow("CPU time per get", get, report.CPUPerRequest),
		})}
	}
	return Parts{
		callers("One caller", "one caller"),
		callers("1,000 callers", "many callers"),
		{title: "Without an AOT cache", scenario: scenario.NewColdStart(), rows: []row{
			newRow("Time until the first write", "first write", report.Millis),
			newRow("Put latency, median", "put", report.P50),
		}},
	}
}
