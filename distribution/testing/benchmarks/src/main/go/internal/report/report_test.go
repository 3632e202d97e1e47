package report

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// newReport returns a report of two servers with one row.
func newReport(metric Metric, first, second []float64) *Report {
	r := &Report{Conditions: Conditions{Command: "light", Servers: []Server{{Name: "a"}, {Name: "b", Version: "1"}}}}
	for round := range first {
		r.Add("a", Key{Measure: "put", Metric: metric}, first[round])
		r.Add("b", Key{Measure: "put", Metric: metric}, second[round])
	}
	return r
}

func TestTextHasMediansAndTheRatiosOfEachRound(t *testing.T) {
	r := newReport(Millis, []float64{10, 30, 4}, []float64{5, 10, 4})
	row := strings.Split(r.Text(), "\n")[1]
	if row != "put, ms  10.0 (4.0 .. 30.0)  5.0 (4.0 .. 10.0)  2.00 (1.00 .. 3.00)" {
		t.Errorf("got %q", row)
	}
}

func TestMedianOfAnEvenNumberOfRoundsIsTheMeanOfTheMiddleTwo(t *testing.T) {
	if summary := Summarize([]float64{9, 1, 2, 4}); summary != (Summary{Median: 3, Min: 1, Max: 9}) {
		t.Errorf("got %+v", summary)
	}
}

func TestZeroDivisorYieldsNoRatio(t *testing.T) {
	r := newReport(Failed, []float64{1, 6}, []float64{0, 3})
	if ratios := r.Ratios(r.Rows[0]); !slices.Equal(ratios, []float64{2}) {
		t.Errorf("got %v", ratios)
	}
}

func TestJSONHoldsTheConditionsAndTheValuesOfEveryRound(t *testing.T) {
	r := newReport(RSS, []float64{0.5, 10.0 / 3}, []float64{1, 2})
	parsed, err := Parse(r.JSON())
	if err != nil || !reflect.DeepEqual(parsed, r) {
		t.Errorf("got %+v and %v from %s", parsed, err, r.JSON())
	}
	if row := `{"measure":"put","metric":"RSS MiB","values":{"a":[0.5,3.3333],"b":[1,2]}}`; !strings.Contains(string(r.JSON()), row) {
		t.Errorf("got %s", r.JSON())
	}
}

func TestServerOrderAlternatesBetweenRounds(t *testing.T) {
	servers := []string{"a", "b"}
	order := slices.Concat(InRound(0, servers), InRound(1, servers), InRound(2, servers))
	if !slices.Equal(order, []string{"a", "b", "b", "a", "a", "b"}) {
		t.Errorf("got %v", order)
	}
}

func TestOutcome(t *testing.T) {
	for _, test := range []struct {
		name     string
		metric   Metric
		ratios   []float64
		expected Outcome
	}{
		{"slower in every round", Millis, []float64{1.01, 1.11, 1.5}, Loss},
		{"faster in every round", Millis, []float64{0.5, 0.9, 0.99}, Win},
		{"faster in one round", Millis, []float64{0.99, 3, 4}, Tie},
		{"equal in one round", Millis, []float64{0.2, 0.3, 1}, Tie},
		{"slightly slower", Millis, []float64{1.05, 1.1, 1.5}, Tie},
		{"slightly faster", Millis, []float64{0.5, 0.91, 0.95}, Tie},
		{"higher rate", RequestsPerSecond, []float64{1.2}, Win},
		{"lower rate", RequestsPerSecond, []float64{0.8}, Loss},
	} {
		r := newReport(test.metric, test.ratios, slices.Repeat([]float64{1}, len(test.ratios)))
		if outcome := r.Outcome(r.Rows[0]); outcome != test.expected {
			t.Errorf("%s: expected %v, but got %v", test.name, test.expected, outcome)
		}
	}
}
