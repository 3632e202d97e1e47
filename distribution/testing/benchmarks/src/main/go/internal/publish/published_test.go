package publish

import (
	"flag"
	"path/filepath"
	"slices"
	"testing"

	"benchmarks/internal/compare"
	"benchmarks/internal/coordination"
	"benchmarks/internal/report"
)

// sourceTree is the root of the repository.
const sourceTree = "../../../../../../../.."

var published = []Comparison{Etcd, Throughput, Ramp, Interfaces, ZooKeeper}

var update = flag.Bool("update", false, "render the documentation again from the saved results")

func TestPublishedPagesShowTheSavedResults(t *testing.T) {
	for _, c := range published {
		t.Run(filepath.Base(c.resultsFile), func(t *testing.T) {
			results, err := c.savedResults(sourceTree)
			if err == nil && *update {
				err = c.Publish(sourceTree, results)
			}
			if err != nil {
				t.Fatal(err)
			}
			files, err := c.render(sourceTree)
			if err != nil {
				t.Fatal(err)
			}
			for name, content := range files {
				if read(sourceTree, name) != content {
					t.Errorf("%s does not show %s; run go test ./internal/publish -update", name, c.resultsFile)
				}
			}
		})
	}
}

func TestPublishedPagesHaveTheMarkersOfAllComparisons(t *testing.T) {
	for _, c := range published {
		pages := []string{performancePage}
		if len(c.readmeRows) > 0 {
			pages = append(pages, readmePage)
		}
		for _, page := range pages {
			if _, err := c.replaceSection(filepath.Join(sourceTree, page), ""); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestEveryReadmeRowIsMeasured(t *testing.T) {
	expectMeasured := func(c Comparison, keys []report.Key) {
		for _, row := range c.readmeRows {
			if !slices.ContainsFunc(keys, row.selects) {
				t.Errorf("the comparison with %s does not measure %+v", c.rival, row)
			}
		}
	}
	expectMeasured(Etcd, compare.Main().Keys())
	expectMeasured(ZooKeeper, coordination.Keys())
}
