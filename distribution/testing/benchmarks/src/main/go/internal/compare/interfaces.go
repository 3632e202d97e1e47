package compare

import (
	"benchmarks/internal/report"
	"benchmarks/internal/scenario"
)

// Interfaces returns the comparison of the tools and of the other interfaces. Current releases of etcd have no v2 API, so
// the executable etcdV2 serves that.
func Interfaces(etcdV2 string) Parts {
	interfaces := scenario.NewInterfaces()
	pair := func(title, operation string, metric report.Metric, small, large string) part {
		rows := []row{newRow(small, operation+", small", metric), newRow(large, operation+", large", metric)}
		return part{title: title, scenario: interfaces, rows: rows}
	}
	v2 := pair("v2 API, against etcd 3.4", "v2", report.P50, "Set", "Recursive get of 10,000 keys")
	v2.scenario, v2.etcdExecutable = (*scenario.V2)(interfaces), etcdV2
	return Parts{
		pair("`etcdctl get`", "etcdctl get", report.P50, "One key", "10,000 keys"),
		pair("`etcdctl snapshot save`", "snapshot save", report.P50, "One key", "100,000 keys"),
		pair("`etcdutl snapshot status`", "snapshot status", report.P50, "One key", "100,000 keys"),
		pair("`etcdutl snapshot restore`", "snapshot restore", report.P50, "One key", "100,000 keys"),
		pair("JSON API", "JSON", report.P50, "Put", "Range of 10,000 keys"),
		pair("gRPC proxy", "proxy", report.P50, "Get", "Range of 10,000 keys"),
		pair("Put until the last event", "fan-out", report.P50, "100 watchers", "10,000 watchers"),
		pair("Lease grants", "grant", report.Millis, "100 leases", "10,000 leases"),
		pair("Lease renewals", "renew", report.Millis, "100 leases", "10,000 leases"),
		pair("Lease revocations", "revoke", report.Millis, "100 leases", "10,000 leases"),
		v2,
	}
}
