package scenario

import (
	cryptorand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"benchmarks/internal/cluster"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
	"benchmarks/internal/report"
)

const (
	footprintObjects     = 2000
	footprintObjectBytes = 3000 // a third is incompressible
	burstClients         = 24
	compactionInterval   = 5000 // revisions
)

// Footprint measures the memory of members that hold 6 MB of data. It rewrites the data in a burst, and then continues
// at a low rate, so that the members have time to release what only the burst needed.
type Footprint struct {
	BurstUpdates int
	Rate         int           // updates per second after the burst
	Duration     time.Duration // after the burst
}

// NewFootprint returns the published configuration.
func NewFootprint() *Footprint {
	return &Footprint{BurstUpdates: 30 * footprintObjects, Rate: 20, Duration: 200 * time.Second}
}

func (f *Footprint) measure(config cluster.Config, record recorder) {
	defer failAfter(time.Hour + f.Duration).Stop()
	c := startConnected(config)
	defer c.Stop()
	recordMemory := func(operation string) {
		record(operation, report.Anonymous, c.Processes().Mean((*process.Process).AnonymousMiB))
	}

	var clients sync.WaitGroup
	for i := range burstClients {
		clients.Go(func() {
			for range f.BurstUpdates / burstClients {
				updateRandomObject(c.Members[i%len(c.Members)])
			}
		})
	}
	clients.Wait()
	recordMemory("after a burst")

	for end := time.Now().Add(f.Duration); time.Now().Before(end); {
		updateRandomObject(randomMember(c.Members))
		time.Sleep(time.Second / time.Duration(f.Rate))
	}
	recordMemory("settled")
}

// updateRandomObject reads and overwrites an object, and compacts the history when that is due.
func updateRandomObject(m *cluster.Member) {
	key := fmt.Sprint("/k/", rand.N(footprintObjects))
	object := make([]byte, footprintObjectBytes)
	must.Get(cryptorand.Read(object[:footprintObjectBytes/3]))
	must.Get(m.Get(background, key))
	revision := must.Get(m.Put(background, key, string(object))).Header.Revision
	if revision%compactionInterval == 0 {
		must.Get(m.Compact(background, revision-compactionInterval/2))
	}
}
