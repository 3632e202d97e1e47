package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"text/tabwriter"

	"benchmarks/internal/must"
)

// Text returns a table with the median and the range of each server's values, and of their ratios.
func (r *Report) Text() string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, server := range r.Servers {
		fmt.Fprint(table, "\t", server.Name)
	}
	if len(r.Servers) > 1 {
		fmt.Fprintf(table, "\t%s / %s", r.Servers[0].Name, r.Servers[1].Name)
	}
	fmt.Fprintln(table)
	for _, row := range r.Rows {
		fmt.Fprint(table, row.Key)
		for _, server := range r.Servers {
			fmt.Fprint(table, "\t", medianAndRange(row.Values[server.Name], 1))
		}
		if len(r.Servers) > 1 {
			fmt.Fprint(table, "\t", medianAndRange(r.Ratios(row), 2))
		}
		fmt.Fprintln(table)
	}
	must.Succeed(table.Flush())
	return text.String()
}

func medianAndRange(values []float64, decimals int) string {
	if len(values) == 0 {
		return "-"
	}
	s := Summarize(values)
	return fmt.Sprintf("%.*f (%.*f .. %.*f)", decimals, s.Median, decimals, s.Min, decimals, s.Max)
}

// JSON returns the conditions and the values of every round. Each row is one line, which keeps diffs readable.
func (r *Report) JSON() []byte {
	var rows [][]byte
	for _, row := range r.Rows {
		rows = append(rows, must.Get(json.Marshal(row)))
	}
	conditions := must.Get(json.MarshalIndent(r.Conditions, "", "  "))
	return fmt.Appendf(nil, "%s,\n  \"results\": [\n    %s\n  ]\n}\n",
		bytes.TrimSuffix(conditions, []byte("\n}")), bytes.Join(rows, []byte(",\n    ")))
}

// Parse reads the output of JSON.
func Parse(content []byte) (*Report, error) {
	var r Report
	return &r, json.Unmarshal(content, &r)
}
