package report

import "time"

// A Metric is a quantity and its unit.
type Metric string

// The metrics. Lower is better for all but RequestsPerSecond.
const (
	Millis            Metric = "ms"
	ServerCPU         Metric = "server CPU ms"
	P50               Metric = "p50 us"
	P99               Metric = "p99 us"
	CPUPerRequest     Metric = "server CPU us/request"
	MachineCPU        Metric = "machine CPU %"
	RSS               Metric = "RSS MiB"
	PeakRSS           Metric = "peak RSS MiB"
	Anonymous         Metric = "anonymous MiB"
	DiskWrites        Metric = "MiB written"
	Failed            Metric = "failed requests"
	Count             Metric = "count"
	RequestsPerSecond Metric = "requests/s"
)

// InMillis converts a duration for a metric whose unit is milliseconds.
func InMillis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// InMicros converts a duration for a metric whose unit is microseconds.
func InMicros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }
