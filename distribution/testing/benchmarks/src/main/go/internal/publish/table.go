package publish

import (
	"fmt"
	"slices"
	"strings"

	"benchmarks/internal/report"
)

func describeConditions(results *report.Report) string {
	rounds := fmt.Sprint(results.Rounds(), " rounds")
	if results.Rounds() == 1 {
		rounds = "one round"
	}
	return fmt.Sprintf("Commit `%s`, measured on %s in %s on %s, with %s.\n",
		results.Commit, results.Date, rounds, results.Machine, results.Java)
}

// fullTable returns all rows with their ratios, in Markdown.
func (c Comparison) fullTable(results *report.Report) string {
	var table strings.Builder
	table.WriteString(tableRow("Scenario", "Measure", "Quorate", c.rival, "Quorate / "+c.rival+" (range)", "Better"))
	table.WriteString("|---|---|--:|--:|--:|---|\n")
	for i, row := range results.Rows {
		scenario := ""
		if startsScenario(results, i) {
			scenario = row.Scenario
		}
		quorate, rival := medians(results, row)
		table.WriteString(tableRow(scenario, row.Measure, quorate, rival, formatRatio(results, row), c.better(results, row)))
	}
	return table.String()
}

// summaryTable returns the README's rows, in Markdown.
func (c Comparison) summaryTable(results *report.Report) (string, error) {
	var table strings.Builder
	table.WriteString(tableRow("Measure", "Quorate", c.rival, "Better"))
	table.WriteString("|---|--:|--:|---|\n")
	for _, selected := range c.readmeRows {
		i := slices.IndexFunc(results.Rows, func(row *report.Row) bool { return selected.selects(row.Key) })
		if i < 0 {
			return "", fmt.Errorf("the README shows %q of %q, but the results lack it", selected.measure, selected.scenario)
		}
		quorate, rival := medians(results, results.Rows[i])
		table.WriteString(tableRow(selected.label, quorate, rival, c.better(results, results.Rows[i])))
	}
	return table.String(), nil
}

func tableRow(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

// startsScenario reports whether the row with an index is the first of its scenario.
func startsScenario(results *report.Report, i int) bool {
	return i == 0 || results.Rows[i].Scenario != results.Rows[i-1].Scenario
}

func medians(results *report.Report, row *report.Row) (quorate, rival string) {
	median := func(server report.Server) string {
		return formatQuantity(report.Summarize(row.Values[server.Name]).Median, row.Metric)
	}
	return median(results.Servers[0]), median(results.Servers[1])
}

// formatRatio returns the median ratio, which is bold for a loss, and the range of several rounds.
func formatRatio(results *report.Report, row *report.Row) string {
	ratios := results.Ratios(row)
	if len(ratios) == 0 {
		return "-"
	}
	ratio := report.Summarize(ratios)
	text := fmt.Sprintf("%.2f", ratio.Median)
	if results.Outcome(row) == report.Loss {
		text = "**" + text + "**"
	}
	if len(ratios) > 1 {
		text += fmt.Sprintf(" (%.2f–%.2f)", ratio.Min, ratio.Max)
	}
	return text
}

func (c Comparison) better(results *report.Report, row *report.Row) string {
	switch results.Outcome(row) {
	case report.Win:
		return "Quorate"
	case report.Loss:
		return c.rival
	default:
		return "Tie"
	}
}
