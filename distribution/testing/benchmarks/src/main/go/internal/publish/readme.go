package publish

import "benchmarks/internal/report"

// A readmeRow is a row of the results that the README shows, with a label for readers who are new to the project.
type readmeRow struct {
	label             string
	scenario, measure string
}

func (r readmeRow) selects(key report.Key) bool {
	return key.Scenario == r.scenario && key.Measure == r.measure
}

var etcdReadmeRows = []readmeRow{
	{
		label:    "Pause in writes after the leader's process is killed",
		scenario: "Failover", measure: "First put after the leader is killed",
	},
	{
		label:    "Restart after a crash, with a million keys",
		scenario: "One million keys", measure: "Restart after SIGKILL",
	},
	{
		label:    "Memory of a member that stores 60,000 Kubernetes objects",
		scenario: "Kubernetes workload", measure: "Peak RSS per member",
	},
	{
		label:    "Memory of three almost empty members together",
		scenario: "Light load, fresh", measure: "RSS of three members",
	},
	{
		label:    "Time to create 60,000 Kubernetes objects",
		scenario: "Kubernetes workload", measure: "60,000 creates",
	},
	{
		label:    "Time to open 100 TLS connections, just after the start",
		scenario: "Kubernetes workload", measure: "100 new TLS connections",
	},
	{
		label:    "Time for one write, just after the start",
		scenario: "Light load, fresh", measure: "Put latency, median",
	},
	{
		label:    "Time for one write, after the JVM has warmed up",
		scenario: "Light load, warm", measure: "Put latency, median",
	},
	{
		label:    "Time for a write sent to the leader, with 20 ms of ping time between members",
		scenario: "Latency, 20 ms RTT, warm", measure: "Put through the leader",
	},
	{
		label:    "Time for a write sent to a follower, with 20 ms of ping time between members",
		scenario: "Latency, 20 ms RTT, warm", measure: "Put through a follower",
	},
}

var zooKeeperReadmeRows = []readmeRow{
	{
		label:    "Time from the start to the first write",
		scenario: "Start", measure: "Time until the first write",
	},
	{
		label:    "CPU time that the start takes",
		scenario: "Start", measure: "CPU time until the first write",
	},
	{
		label:    "Locks taken per second, in the first half minute",
		scenario: "First half minute", measure: "Uncontended locks per second",
	},
	{
		label:    "Locks taken per second, in the second minute",
		scenario: "Second minute", measure: "Uncontended locks per second",
	},
	{
		label:    "Memory of each JVM",
		scenario: "At the end", measure: "Anonymous memory per JVM",
	},
}
