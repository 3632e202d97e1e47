package report

import "slices"

// tieFactor is the largest ratio, in either direction, that does not count as a difference.
const tieFactor = 1.1

// A Summary describes the values of several rounds.
type Summary struct{ Median, Min, Max float64 }

// Summarize summarizes at least one value.
func Summarize(values []float64) Summary {
	sorted := slices.Sorted(slices.Values(values))
	last := len(sorted) - 1
	return Summary{
		Median: (sorted[last/2] + sorted[(last+1)/2]) / 2,
		Min:    sorted[0],
		Max:    sorted[last],
	}
}

// Ratios returns the first server's value divided by the second's, for each round in which the divisor is not zero. It
// returns none if the report has only one server.
func (r *Report) Ratios(row *Row) (ratios []float64) {
	if len(r.Servers) < 2 {
		return nil
	}
	first, second := row.Values[r.Servers[0].Name], row.Values[r.Servers[1].Name]
	for round := range min(len(first), len(second)) {
		if second[round] != 0 {
			ratios = append(ratios, first[round]/second[round])
		}
	}
	return ratios
}

// An Outcome is the result of a comparison for the first server.
type Outcome int

// The outcomes.
const (
	Tie Outcome = iota
	Win
	Loss
)

// Outcome compares the two servers in a row. The row is a tie if the range of its ratios includes 1, if its median ratio
// is within tieFactor of 1, or if it has no ratio.
func (r *Report) Outcome(row *Row) Outcome {
	ratios := r.Ratios(row)
	if len(ratios) == 0 {
		return Tie
	}
	ratio := Summarize(ratios)
	roundsDisagree := ratio.Min <= 1 && 1 <= ratio.Max
	differenceIsSmall := 1/tieFactor <= ratio.Median && ratio.Median <= tieFactor
	firstIsHigher := ratio.Median > 1
	higherIsBetter := row.Metric == RequestsPerSecond
	switch {
	case roundsDisagree || differenceIsSmall:
		return Tie
	case firstIsHigher == higherIsBetter:
		return Win
	default:
		return Loss
	}
}
