package main

import (
	cryptorand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"benchmarks/internal/must"
)

const (
	objects            = 2000
	objectBytes        = 3000 // a third is incompressible
	burstUpdates       = 30 * objects
	burstClients       = 24
	compactionInterval = 5000 // revisions
)

// measureFootprint rewrites 6 MB of data 30 times, and then continues at a low rate, so that the members have time to
// release what only the burst needed.
func measureFootprint(members []member) {
	var clients sync.WaitGroup
	for i := range burstClients {
		clients.Go(func() {
			for range burstUpdates / burstClients {
				members[i%len(members)].update()
			}
		})
	}
	clients.Wait()
	reportAnonymous("after a burst", members)

	pause := time.Duration(float64(time.Second) / *rate)
	for end := time.Now().Add(*duration); time.Now().Before(end); time.Sleep(pause) {
		members[rand.N(len(members))].update()
	}
	reportAnonymous("settled", members)
}

func (m member) update() {
	key, object := fmt.Sprint("/k/", rand.N(objects)), make([]byte, objectBytes)
	must.Get(cryptorand.Read(object[:objectBytes/3]))
	must.Get(m.Get(ctx, key))
	if revision := must.Get(m.Put(ctx, key, string(object))).Header.Revision; revision%compactionInterval == 0 {
		must.Get(m.Compact(ctx, revision-compactionInterval/2))
	}
}

// reportAnonymous reports the mean of the members.
func reportAnonymous(operation string, members []member) {
	var total float64
	for _, m := range members {
		total += m.AnonymousMiB()
	}
	report(operation, "ANONYMOUS", total/float64(len(members)))
}
