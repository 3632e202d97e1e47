package main

import (
	"flag"
	"fmt"
	"log"
	"os"

	"benchmarks/internal/must"
	"benchmarks/internal/publish"
	"benchmarks/internal/report"
)

// roundOptions are the options of every command that produces a report.
type roundOptions struct {
	rounds   int
	dir      string
	jsonFile string

	publication publish.Comparison
	publishRoot string // empty unless the results are published
}

func (o *roundOptions) define(flags *flag.FlagSet) {
	o.rounds = 3
	flags.Var(number(&o.rounds, 1), "rounds", "the `number` of times that each server is measured")
	flags.StringVar(&o.dir, "dir", os.TempDir(), "the `directory` in which the data directories are created")
	flags.StringVar(&o.jsonFile, "json", "", "a `file` to which the results are written after each round")
}

func (o *roundOptions) definePublish(flags *flag.FlagSet, publication publish.Comparison) {
	o.publication = publication
	flags.StringVar(&o.publishRoot, "publish", "",
		"the `directory` of the source tree that was built; its documentation receives the results after each round")
}

// newReport returns an empty report. If the report is to be published, the source tree must have no uncommitted changes.
func (o *roundOptions) newReport(description, java string, servers []report.Server) *report.Report {
	results := report.New(description, java, servers)
	if o.publishRoot != "" {
		results.Commit = must.Get(publish.Commit(o.publishRoot))
	}
	return results
}

// measureRounds measures all rounds, and prints the results. It saves them after each round, so that an interrupted run
// keeps its completed rounds.
func (o *roundOptions) measureRounds(results *report.Report, measureRound func(round int, results *report.Report)) {
	for round := range o.rounds {
		log.Printf("round %d of %d", round+1, o.rounds)
		measureRound(round, results)
		if o.jsonFile != "" {
			must.Succeed(os.WriteFile(o.jsonFile, results.JSON(), 0o644))
		}
		if o.publishRoot != "" {
			must.Succeed(o.publication.Publish(o.publishRoot, results))
		}
	}
	fmt.Print(results.Text())
}
