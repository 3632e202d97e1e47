package scenario

import (
	"log"
	"os"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/must"
	"benchmarks/internal/report"
)

// putPause is the time between the puts that accompany a long operation.
const putPause = 10 * time.Millisecond

// load measures writing all keys.
func (r *scaleRun) load() {
	writtenBefore := r.member.WrittenMiB()
	r.timed("load", func() { r.writeKeys(r.Keys) })
	r.record("load", report.DiskWrites, r.member.WrittenMiB()-writtenBefore)
	r.record("load", report.Anonymous, r.member.AnonymousMiB())
	r.requireLoaded()
}

// writeKeys puts the keys 0 to count-1, in transactions of at most 128 puts and 64 KiB of values.
func (r *scaleRun) writeKeys(count int) {
	batchSize := max(1, min(128, (64<<10)/r.ValueBytes))
	r.putAll(count, batchSize, func(i int) clientv3.Op { return clientv3.OpPut(scaleKey(i), r.value(i)) })
}

func (r *scaleRun) countKeys(options ...clientv3.OpOption) int {
	options = append(options, clientv3.WithPrefix(), clientv3.WithCountOnly())
	return int(must.Get(r.member.Get(background, podPrefix, options...)).Count)
}

func (r *scaleRun) requireLoaded() {
	if count := r.countKeys(); count < r.Keys {
		log.Fatalf("found %d of %d keys; run the phase load first", count, r.Keys)
	}
}

// kill measures the time from a start after SIGKILL to the first linearizable read.
func (r *scaleRun) kill() {
	const operation = "start after SIGKILL"
	r.member.Stop(syscall.SIGKILL)
	r.member.Start()
	r.timed(operation, func() { r.member.AwaitRead(scaleKey(0)) })
	time.Sleep(time.Second) // The JVM returns memory asynchronously.
	r.record(operation, report.Anonymous, r.member.AnonymousMiB())
}

// compact measures a compaction with much garbage, and what a compaction costs regardless of its garbage.
func (r *scaleRun) compact() {
	r.requireLoaded()
	compact := func() { must.Get(r.member.Compact(background, r.revision(), clientv3.WithCompactPhysical())) }
	oldRevision := r.revision()
	r.timed("update of 10%", func() { r.writeKeys(r.Keys / 10) })
	r.timed("count at an old revision", func() { r.countKeys(clientv3.WithRev(oldRevision)) })
	r.timedWithPuts("compaction of 10%", putPause, compact)
	r.writeKeys(min(100, r.Keys))
	r.timedWithPuts("compaction of 100 versions", putPause, compact)
}

// join measures the time until a new learner has caught up, and then removes the learner.
func (r *scaleRun) join() {
	learner := r.cluster.Add("learner")
	learner.Flags = []string{"--initial-cluster-state=existing"}
	var added *clientv3.MemberAddResponse
	retry(func() (err error) {
		added, err = r.member.MemberAddAsLearner(background, []string{learner.PeerURL})
		return err
	})

	r.timedWithPuts("join", putPause, func() {
		learner.Start()
		learner.AwaitRead(scaleKey(0), clientv3.WithSerializable())
		target := r.revision()
		for !hasApplied(learner.Client, target) {
			time.Sleep(50 * time.Millisecond)
		}
	})
	r.record("new member", report.Anonymous, learner.AnonymousMiB())
	r.record("new member", report.DiskWrites, learner.WrittenMiB())

	learner.Stop(syscall.SIGKILL)
	must.Succeed(os.RemoveAll(learner.DataDir()))
	r.cluster.Members = r.cluster.Members[:1]
	retry(func() error {
		_, err := r.member.MemberRemove(background, added.Member.ID)
		return err
	})
}

func hasApplied(member *clientv3.Client, revision int64) bool {
	response, err := member.Get(background, markerKey, clientv3.WithSerializable())
	return err == nil && response.Header.Revision >= revision
}
