// Package soak runs three members with mutual TLS and continuous backup under a real kube-apiserver, and kills the
// leader periodically. The README of the benchmarks describes the checks.
package soak

import (
	"context"
	"log"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"benchmarks/internal/must"
)

// MinObjects is the lowest value of Options.Objects.
const MinObjects = 10 * writerCount

// patience limits each wait for something that takes seconds on an idle machine.
const patience = 3 * time.Minute

// background is the context of requests that have no deadline.
var background = context.Background()

// Options configure a run.
type Options struct {
	Server        string // the executable of Quorate or etcd
	ServerFlags   []string
	Backends      string // comma-separated storage plugins, which are assigned to the members in turn
	KubeAPIServer string
	Dir           string // must not exist yet

	Duration       time.Duration // of the writes; at least four kill intervals
	KillInterval   time.Duration // also the time between compactions
	Rate           int           // writes per second
	Objects        int           // ConfigMaps and Leases
	MemoryLimitMiB int           // of each member
	Seed           uint64        // of the writers
}

func (o Options) path(name string) string { return filepath.Join(o.Dir, name) }

func (o Options) backupURL() string { return "file://" + o.path("backup") }

// eventTTL is well below the time between leader changes, each of which renews all leases.
func (o Options) eventTTL() time.Duration { return (o.KillInterval / 10).Truncate(time.Second) }

// Run runs the soak test, once per program. It logs each failure at once, and prints a summary at the end. If a check has
// failed, it ends the program with status 1.
func Run(options Options) {
	options.Dir = must.Get(filepath.Abs(options.Dir))
	must.Succeed(os.Mkdir(options.Dir, 0o700))
	log.Printf("starting in %s with --seed=%d", options.Dir, options.Seed)

	network := newNetwork(options.Dir)
	store := startStore(options, network)
	history := recordHistory(store)
	api := startAPIServer(options, network, store.cluster.ClientURLs())
	watches := []*kubeWatch{api.watch(configMaps), api.watch(leases), api.watch(events)}

	begin := time.Now()
	var writers []*writer
	var samples []sample
	var group sync.WaitGroup
	for id := range writerCount {
		w := newWriter(options, api, id)
		writers = append(writers, w)
		group.Go(func() { w.run(begin) })
	}
	group.Go(func() { samples = store.recordSamples(begin) })
	kills := store.killLeaders(begin)
	group.Wait()

	log.Print("the churn has ended; verifying")
	store.awaitExpiry(events.keyPrefix())
	checkKubeWatches(watches, history)
	api.checkOwnWatches()
	api.Stop(syscall.SIGKILL)
	final := store.checkMembersAgree()
	history.checkLeadsTo(final)
	checkWrites(options, writers, history.snapshot())
	store.checkBackup(final)
	store.stop(kills)
	checkLevels(samples, store.members[0].name, options.Duration)
	if !printSummary() {
		log.Fatalf("FAILED; the data, logs and samples are in %s", options.Dir)
	}
	store.deleteData()
	log.Printf("PASSED; the logs and samples are in %s", options.Dir)
}

// retry repeats an operation until it succeeds, and returns its last error when patience has run out.
func retry(operation func(context.Context) error) error {
	for deadline := time.Now().Add(patience); ; time.Sleep(500 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(background, 30*time.Second)
		err := operation(ctx)
		cancel()
		if err == nil || time.Now().After(deadline) {
			return err
		}
	}
}
