package publish

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"benchmarks/internal/report"
	"benchmarks/internal/scenario"
)

// The layout of the ramp's chart, in pixels, and the steps of its axes.
const (
	rampHeight            = 340
	plotLeft, plotRight   = 70, chartWidth - 80
	plotTop, plotBottom   = 40, rampHeight - 50
	rateStep, secondsStep = 5000, 30
)

// rampTable returns the CPU time of a put in the windows 1, 2, 4, 8 and so on, and in the last one.
func (c Comparison) rampTable(results *report.Report) string {
	var table strings.Builder
	table.WriteString(tableRow("CPU time per put", "Quorate", c.rival, "Quorate / "+c.rival+" (range)", "Better"))
	table.WriteString("|---|--:|--:|--:|---|\n")
	rows := rowsOf(results, report.CPUPerRequest)
	for i, row := range rows {
		if i&(i+1) == 0 || i == len(rows)-1 {
			quorate, rival := medians(results, row)
			table.WriteString(tableRow(row.Measure, quorate, rival, formatRatio(results, row), c.better(results, row)))
		}
	}
	return table.String()
}

func rowsOf(results *report.Report, metric report.Metric) []*report.Row {
	return slices.DeleteFunc(slices.Clone(results.Rows), func(row *report.Row) bool { return row.Metric != metric })
}

// A plot maps a time and a rate to pixels.
type plot struct{ maxSeconds, maxRate float64 }

func (p plot) x(seconds float64) float64 { return plotLeft + seconds/p.maxSeconds*(plotRight-plotLeft) }

func (p plot) y(rate float64) float64 { return plotBottom - rate/p.maxRate*(plotBottom-plotTop) }

// drawRamp draws each server's rate over time: a line for the median, and a band for the range of the rounds.
func (c Comparison) drawRamp(results *report.Report) string {
	rows := rowsOf(results, report.RequestsPerSecond)
	p := plot{maxSeconds: float64(len(rows)) * scenario.RampWindow.Seconds()}
	for _, row := range rows {
		for _, rates := range row.Values {
			p.maxRate = max(p.maxRate, math.Ceil(slices.Max(rates)/rateStep)*rateStep)
		}
	}
	chart := newChart(rampHeight)
	chart.drawGrid(p)
	chart.drawRates(p, rows, results.Servers[1].Name, c.rival, outcomeColors[report.Loss])
	chart.drawRates(p, rows, results.Servers[0].Name, "Quorate", outcomeColors[report.Win])
	return chart.String() + "</svg>\n"
}

func (s *svg) drawGrid(p plot) {
	s.add("<text x='8' y='20' font-weight='bold'>Puts per second</text>")
	for rate := 0.0; rate <= p.maxRate; rate += rateStep {
		s.add("<path d='M%d %.0fH%d' stroke='#ddd'/>", plotLeft, p.y(rate), plotRight)
		s.add("<text x='%d' y='%.0f' dy='4' text-anchor='end'>%s</text>", plotLeft-8, p.y(rate), formatInteger(rate))
	}
	const label = "<text x='%.0f' y='%d' text-anchor='middle'>%v</text>"
	for seconds := 0.0; seconds <= p.maxSeconds; seconds += secondsStep {
		s.add(label, p.x(seconds), plotBottom+lineHeight, seconds)
	}
	s.add(label, p.x(p.maxSeconds/2), plotBottom+2*lineHeight, "Seconds under full load")
}

// drawRates draws the value of each window at the middle of that window.
func (s *svg) drawRates(p plot, rows []*report.Row, server, label, color string) {
	var medians, minima, maxima []string
	var rates report.Summary
	for i, row := range rows {
		rates = report.Summarize(row.Values[server])
		point := func(rate float64) string {
			return fmt.Sprintf("%.0f,%.0f", p.x((float64(i)+0.5)*scenario.RampWindow.Seconds()), p.y(rate))
		}
		medians, minima, maxima = append(medians, point(rates.Median)), append(minima, point(rates.Min)), append(maxima, point(rates.Max))
	}
	slices.Reverse(minima)
	s.add("<polygon points='%s' fill='%s' opacity='0.15'/>", strings.Join(slices.Concat(maxima, minima), " "), color)
	s.add("<polyline points='%s' fill='none' stroke='%s' stroke-width='2'/>", strings.Join(medians, " "), color)
	s.add("<text x='%d' y='%.0f' dy='4' fill='%s'>%s</text>", plotRight+4, p.y(rates.Median), color, label)
}
