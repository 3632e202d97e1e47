package publish

import (
	"fmt"
	"math"

	"benchmarks/internal/report"
)

// formatQuantity returns a value with the unit and the precision that the documentation uses.
func formatQuantity(value float64, metric report.Metric) string {
	switch metric {
	case report.Millis, report.ServerCPU:
		return formatMicros(value * 1000)
	case report.P50, report.P99, report.CPUPerRequest:
		return formatMicros(value)
	case report.RSS, report.PeakRSS, report.Anonymous, report.DiskWrites:
		return formatInteger(value) + " MiB"
	case report.MachineCPU:
		return formatInteger(value) + "%"
	default:
		return formatInteger(value)
	}
}

// formatMicros returns a duration with two significant digits, in seconds or milliseconds.
func formatMicros(micros float64) string {
	exponent := 0
	for math.Round(micros/math.Pow10(exponent)) >= 100 {
		exponent++
	}
	rounded := math.Round(micros/math.Pow10(exponent)) * math.Pow10(exponent)
	if rounded >= 1e6 {
		return fmt.Sprintf("%.*f s", max(0, 6-exponent), rounded/1e6)
	}
	return fmt.Sprintf("%.*f ms", max(0, 3-exponent), rounded/1e3)
}

// formatInteger rounds a value that is not negative, and separates its thousands with commas.
func formatInteger(value float64) string {
	digits := fmt.Sprint(int64(math.Round(value)))
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}
