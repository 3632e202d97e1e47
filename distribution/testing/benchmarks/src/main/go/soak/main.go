// The soak test: runs three members with mutual TLS and continuous backup under a real kube-apiserver, and kills the
// leader periodically. The README of the benchmarks describes the checks. Linux only.
//
// It logs each failure at once, and prints a summary at the end. The exit status is 1 if a check has failed.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"time"

	"benchmarks/internal/must"
)

// patience limits each wait for something that takes seconds on an idle machine.
const patience = 3 * time.Minute

var (
	server        = flag.String("server", "", "bin/etcd of an unpacked tarball, or etcd's own executable (required)")
	dir           = flag.String("dir", "", "new directory for data, logs and samples.csv (required)")
	kubeAPIServer = flag.String("kube-apiserver", os.ExpandEnv("$HOME/.cache/quorate/kubernetes-1.34.3/bin/kube-apiserver"),
		"the API server's executable")
	duration     = flag.Duration("duration", time.Hour, "duration of the churn; at least four kill intervals")
	killInterval = flag.Duration("kill-interval", 5*time.Minute, "time between leader kills, and between compactions")
	rate         = flag.Int("rate", 50, "writes per second")
	objects      = flag.Int("objects", 3000, "number of ConfigMaps and Leases")
	memoryLimit  = flag.Int("memory-limit", 512, "memory limit of each member in MiB")
	backends     = flag.String("backends", "", "comma-separated storage plugins, assigned to the members in turn; the first member is never killed")
	seed         = flag.Uint64("seed", rand.Uint64(), "seed of the writers")

	ctx = context.Background()
)

// The arguments after "--" are flags for the members.
func main() {
	runtime.LockOSThread() // The servers are killed when the thread that started them ends.
	flag.Parse()
	if *server == "" || *dir == "" || *killInterval < 30*time.Second || *duration < 4**killInterval ||
		*rate < 1 || *objects < 10*writerCount {
		fmt.Fprintf(os.Stderr, "Usage: run soak --server FILE --dir DIR [options] [-- server flags]\n"+
			"The minimums are a kill interval of 30s, a rate of 1 and %d objects.\n", 10*writerCount)
		flag.PrintDefaults()
		os.Exit(2)
	}
	*dir = must.Get(filepath.Abs(*dir))
	must.Succeed(os.Mkdir(*dir, 0o700))
	log.Printf("starting in %s with --seed=%d", *dir, *seed)

	network := newNetwork()
	cluster := startCluster(network)
	history := recordHistory(cluster)
	api := startAPIServer(network, cluster)
	watches := []*kubeWatch{api.watch(configMaps), api.watch(leases), api.watch(events)}

	begin := time.Now()
	var writers []*writer
	var samples []sample
	var group sync.WaitGroup
	for id := range writerCount {
		w := newWriter(api, id)
		writers = append(writers, w)
		group.Go(func() { w.run(begin) })
	}
	group.Go(func() { samples = recordSamples(cluster, begin) })
	kills := cluster.killLeaders(begin)
	group.Wait()

	log.Print("the churn has ended; verifying")
	cluster.awaitExpiry(events.keyPrefix())
	checkKubeWatches(watches, history)
	api.checkOwnWatches()
	api.Stop(syscall.SIGKILL)
	final := cluster.checkMembersAgree()
	history.checkLeadsTo(final)
	checkWrites(writers, history.snapshot())
	cluster.checkBackup(final)
	cluster.stop(kills)
	checkLevels(samples, cluster.members[0].name)
	if !printSummary() {
		log.Fatalf("FAILED; the data, logs and samples are in %s", *dir)
	}
	cluster.deleteData()
	log.Printf("PASSED; the logs and samples are in %s", *dir)
}

func path(name string) string { return filepath.Join(*dir, name) }

// execute runs a program to its end. The error includes its output.
func execute(program string, arguments ...string) error {
	if output, err := exec.Command(program, arguments...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %v: %w\n%s", program, arguments, err, output)
	}
	return nil
}

// retry repeats an operation until it succeeds, and returns its last error when patience has run out.
func retry(operation func(context.Context) error) error {
	for deadline := time.Now().Add(patience); ; time.Sleep(500 * time.Millisecond) {
		limited, cancel := context.WithTimeout(ctx, 30*time.Second)
		err := operation(limited)
		cancel()
		if err == nil || time.Now().After(deadline) {
			return err
		}
	}
}
