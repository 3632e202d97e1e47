// Package report collects the results of servers over several rounds, and compares the first server with the second.
package report

import (
	"fmt"
	"log"
	"math"
	"slices"
	"strings"
)

// A Report has the results of one run, and the conditions under which they were measured.
type Report struct {
	Conditions
	Rows []*Row `json:"results"` // in the order of their first values
}

// A Key identifies a row.
type Key struct {
	Scenario string `json:"scenario,omitempty"` // empty if the report has only one scenario
	Measure  string `json:"measure"`
	Metric   Metric `json:"metric"`
}

func (k Key) String() string {
	return strings.TrimPrefix(fmt.Sprintf("%s: %s, %s", k.Scenario, k.Measure, k.Metric), ": ")
}

// A Row has one value for each server and round.
type Row struct {
	Key
	Values map[string][]float64 `json:"values"` // by server name
}

// Add appends a server's value of the current round to a row. It keeps four decimal places.
func (r *Report) Add(server string, key Key, value float64) {
	row := r.Find(key)
	if row == nil {
		row = &Row{Key: key, Values: map[string][]float64{}}
		r.Rows = append(r.Rows, row)
	}
	row.Values[server] = append(row.Values[server], math.Round(value*1e4)/1e4)
}

// Find returns a row, or nil if the report has no value for it.
func (r *Report) Find(key Key) *Row {
	for _, row := range r.Rows {
		if row.Key == key {
			return row
		}
	}
	return nil
}

// Rounds returns the number of rounds that have been measured.
func (r *Report) Rounds() int { return len(r.Rows[0].Values[r.Servers[0].Name]) }

// InRound returns servers in their order for a round. The order is reversed in every second round, so that a drift in
// the machine's speed affects all servers equally.
func InRound[Server any](round int, servers []Server) []Server {
	ordered := slices.Clone(servers)
	if round%2 == 1 {
		slices.Reverse(ordered)
	}
	return ordered
}

// A Measurement has the values of one server in one round.
type Measurement map[Key]float64

// Value returns a value. A missing value is fatal.
func (m Measurement) Value(key Key) float64 {
	value, found := m[key]
	if !found {
		log.Fatalf("%q has not been measured", key)
	}
	return value
}
