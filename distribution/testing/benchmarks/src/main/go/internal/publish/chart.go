package publish

import (
	"fmt"
	"math"
	"strings"

	"benchmarks/internal/report"
)

// The layout of the chart, in pixels, and the ends of its axis.
const (
	chartWidth        = 800
	lineHeight        = 20
	axisStart         = 290
	pixelsPerDoubling = 60
	minRatio          = 1.0 / 32
	maxRatio          = 8.0
)

var outcomeColors = map[report.Outcome]string{report.Win: "#1d4ed8", report.Tie: "#6b7280", report.Loss: "#c2410c"}

// An svg is a list of SVG elements.
type svg struct{ strings.Builder }

func (s *svg) add(format string, arguments ...any) { fmt.Fprintf(s, format+"\n", arguments...) }

// newChart returns the opening tag and the background of a chart.
func newChart(height int) *svg {
	var chart svg
	chart.add("<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' font-family='sans-serif' font-size='13'>",
		chartWidth, height)
	chart.add("<rect width='100%%' height='100%%' fill='white'/>")
	return &chart
}

// drawChart draws the median and the range of each ratio on a logarithmic axis. Lower must be better in every row.
func (c Comparison) drawChart(results *report.Report) string {
	var rows svg
	y := 2 * lineHeight
	for i, row := range results.Rows {
		if startsScenario(results, i) {
			y += lineHeight
			rows.add("<text x='8' y='%d' dy='4' font-weight='bold'>%s</text>", y, row.Scenario)
		}
		y += lineHeight
		rows.drawRow(results, row, y)
	}
	height := y + lineHeight

	chart := newChart(height)
	chart.drawLegend(c.rival)
	chart.drawAxis(height)
	return chart.String() + rows.String() + "</svg>\n"
}

func (s *svg) drawLegend(rival string) {
	const label = "<text x='%.0f' y='16' text-anchor='%s' fill='%s'>%s</text>"
	s.add(label, position(1)-30, "end", outcomeColors[report.Win], "← Quorate is better")
	s.add(label, position(1), "middle", outcomeColors[report.Tie], "Tie")
	s.add(label, position(1)+30, "start", outcomeColors[report.Loss], rival+" is better →")
}

func (s *svg) drawAxis(height int) {
	for ratio := minRatio; ratio <= maxRatio; ratio *= 2 {
		label, color := fmt.Sprint(ratio), "#ddd"
		if ratio < 1 {
			label = fmt.Sprint("1/", 1/ratio)
		}
		if ratio == 1 {
			color = "#444"
		}
		s.add("<text x='%.0f' y='36' text-anchor='middle'>%s</text>", position(ratio), label)
		s.add("<path d='M%.0f 42V%d' stroke='%s'/>", position(ratio), height-8, color)
	}
}

func (s *svg) drawRow(results *report.Report, row *report.Row, y int) {
	s.add("<text x='20' y='%d' dy='4'>%s</text>", y, row.Measure)
	ratios := results.Ratios(row)
	if len(ratios) == 0 {
		return
	}
	ratio, color := report.Summarize(ratios), outcomeColors[results.Outcome(row)]
	s.add("<path d='M%.1f %dH%.1f' stroke='%s' stroke-width='2'/>", position(ratio.Min), y, position(ratio.Max), color)
	s.add("<circle cx='%.1f' cy='%d' r='4' fill='%s'/>", position(ratio.Median), y, color)
}

// position returns the x coordinate of a ratio. A ratio beyond the axis is drawn at its end.
func position(ratio float64) float64 {
	clamped := min(max(ratio, minRatio), maxRatio)
	return axisStart + math.Log2(clamped/minRatio)*pixelsPerDoubling
}
