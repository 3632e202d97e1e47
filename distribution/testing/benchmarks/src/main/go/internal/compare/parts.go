package compare

import (
	"slices"

	"benchmarks/internal/report"
	"benchmarks/internal/scenario"
)

// The suffixes that select a combination of delays from the latency scenario.
const (
	betweenRegions = ", 20 ms RTT"
	betweenZones   = ", 2 ms RTT, fsync +2 ms"
)

// The rows that occur in several parts.
var (
	creates        = newRow("60,000 creates", "create", report.Millis)
	updates        = newRow("30,000 updates", "read-modify-write", report.Millis)
	gets           = newRow("30,000 gets", "get", report.Millis)
	paginatedLists = newRow("3 paginated lists", "paginated list", report.Millis)
	leaderPut      = newRow("Put through the leader", "put through the leader", report.P50)
	machineCPU     = newRow("CPU use of the machine", "all", report.MachineCPU)
)

var productionRows = []row{
	newRow("100 new TLS connections", "new connection", report.Millis),
	creates,
	newRow("Create latency, p99", "create", report.P99),
	updates,
	gets,
	paginatedLists,
	newRow("2 unpaginated lists", "unpaginated list", report.Millis),
	newRow("Watch of 20,000 past revisions", "watch history", report.Millis),
	newRow("Snapshot", "snapshot", report.Millis),
	newRow("Compaction", "compaction", report.Millis),
	newRow("Peak RSS per member", "per member", report.PeakRSS),
	newRow("Written per member", "per member", report.DiskWrites),
}

var lightRows = []row{
	newRow("Put latency, median", "put", report.P50),
	newRow("Put latency, p99", "put", report.P99),
	newRow("CPU time per put", "put", report.CPUPerRequest),
	newRow("CPU time per get", "get", report.CPUPerRequest),
	newRow("CPU time per renewal", "renewal", report.CPUPerRequest),
	newRow("CPU use of the machine, during puts", "put", report.MachineCPU),
	newRow("RSS of three members", "all", report.RSS),
}

var footprintRows = []row{
	newRow("Anonymous memory after a burst", "after a burst", report.Anonymous),
	newRow("Anonymous memory, settled", "settled", report.Anonymous),
}

var latencyRows = []row{
	leaderPut,
	newRow("Put through a follower", "put through a follower", report.P50),
	newRow("Get on the leader", "get on the leader", report.P50),
	newRow("Get on a follower", "get on a follower", report.P50),
	newRow("Put until the event on a follower", "put until the event on a follower", report.P50),
	newRow("Lock and unlock through a follower", "lock and unlock through a follower", report.P50),
	newRow("Renewal through a follower", "renewal through a follower", report.P50),
	machineCPU,
}

var millionKeysRows = []row{
	newRow("Restart after SIGKILL", "start after SIGKILL", report.Millis),
	newRow("Anonymous memory after it", "start after SIGKILL", report.Anonymous),
	newRow("Compaction of 100,000 versions", "compaction of 10%", report.Millis),
	newRow("Put latency meanwhile, p99", "put during compaction of 10%", report.P99),
	newRow("New member caught up", "join", report.Millis),
}

// Main returns the main comparison.
func Main() Parts {
	production := scenario.NewProduction()
	latency := scenario.NewLatency()
	freshLatency := scenario.NewLatency()
	freshLatency.WarmUpRequests = 0

	return Parts{
		{title: "Kubernetes workload", scenario: production, rows: productionRows},
		{
			title:    "Kubernetes workload on xodus",
			scenario: production,
			onXodus:  production,
			rows:     []row{creates, updates, gets, paginatedLists},
		},
		{title: "Light load", scenario: scenario.NewLight(), rows: freshAndWarm("", lightRows)},
		{title: "6 MB of data", scenario: scenario.NewFootprint(), rows: footprintRows},
		{
			title:    "Latency",
			scenario: latency,
			rows:     slices.Concat(freshAndWarm(betweenRegions, latencyRows), freshAndWarm(betweenZones, latencyRows)),
		},
		{
			title:    "Latency on xodus",
			scenario: latency,
			onXodus:  freshLatency,
			rows:     withSuffix(betweenZones+", fresh", []row{leaderPut, machineCPU}),
		},
		{
			title:    "Failover",
			scenario: scenario.NewFailover(),
			rows:     []row{newRow("First put after the leader is killed", "first put", report.Millis)},
		},
		{
			title:    "2,000 resumed watches",
			scenario: resumeAfter(60),
			rows: []row{
				newRow("60 MB of other history", "resume", report.Millis),
				newRow("With the restart", "resume, with the start", report.Millis),
			},
		},
		{
			title:    "2,000 resumed watches",
			scenario: resumeAfter(600),
			rows:     []row{newRow("600 MB of other history", "resume", report.Millis)},
		},
		{title: "One million keys", scenario: scenario.NewScale(), rows: millionKeysRows},
	}
}

func resumeAfter(historyMB int) *scenario.Scale {
	s := scenario.NewScale()
	s.Phases = []string{"resume"}
	s.HistoryMB = historyMB
	return s
}

func newRow(label, operation string, metric report.Metric) row {
	return row{label: label, operation: operation, metric: metric}
}

func freshAndWarm(conditions string, rows []row) []row {
	return slices.Concat(withSuffix(conditions+", fresh", rows), withSuffix(conditions+", warm", rows))
}

func withSuffix(suffix string, rows []row) []row {
	rows = slices.Clone(rows)
	for i := range rows {
		rows[i].suffix = suffix
	}
	return rows
}
