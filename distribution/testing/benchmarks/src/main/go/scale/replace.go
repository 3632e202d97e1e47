package main

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"benchmarks/internal/must"
)

// automaticFlags select automatic membership. They are empty unless the phase replace runs on a server that has it.
var automaticFlags []string

// useAutomaticMembership gives the members peer URLs that follow a pattern, and sets automaticFlags.
func useAutomaticMembership() {
	pattern := strings.Replace(cluster[0].peerURL, "127.0.0.1", "127.0.0.1{ordinal}", 1)
	for i, m := range cluster {
		m.peerURL = strings.Replace(pattern, "{ordinal}", strconv.Itoa(i), 1)
	}
	if !strings.Contains(string(must.Get(exec.Command(*server, "--help").Output())), "--membership-secret-file") {
		return
	}
	secretFile := filepath.Join(*dir, "secret")
	must.Succeed(os.WriteFile(secretFile, []byte(rand.Text()), 0o600))
	automaticFlags = []string{
		"--discovery-plugin=auto", "--discovery-setting=auto.peer-url=" + pattern,
		fmt.Sprint("--discovery-setting=auto.size=", len(cluster)), "--membership-secret-file=" + secretFile,
	}
}

// replace deletes the data of a follower, and measures the time until its successor votes and serves a linearizable
// read. Without automatic membership, it runs etcd's manual procedure with no pause between the steps.
func replace() {
	victim := cluster[len(cluster)-1]
	status := must.Get(victim.Status(ctx, victim.clientURL))
	if status.Leader == status.Header.MemberId {
		victim = cluster[len(cluster)-2]
		status = must.Get(victim.Status(ctx, victim.clientURL))
	}
	victim.stop(syscall.SIGKILL)
	must.Succeed(os.RemoveAll(victim.dataDir()))
	measureWithPuts("replace", func() {
		if automaticFlags == nil {
			replaceManually(victim, status.Header.MemberId)
		} else {
			victim.start(cluster)
		}
		for !isNewVoter(victim, status.Header.MemberId) {
			time.Sleep(50 * time.Millisecond)
		}
		victim.awaitRead()
	})
}

func replaceManually(victim *member, oldID uint64) {
	retry(func() error {
		_, err := first.MemberRemove(ctx, oldID)
		return err
	})
	added := must.Get(first.MemberAddAsLearner(ctx, []string{victim.peerURL}))
	victim.start(cluster, "--initial-cluster-state", "existing")
	for ; ; time.Sleep(50 * time.Millisecond) {
		if _, err := first.MemberPromote(ctx, added.Member.ID); err == nil {
			return
		}
	}
}

func isNewVoter(victim *member, oldID uint64) bool {
	for _, listed := range must.Get(first.MemberList(ctx)).Members {
		if listed.PeerURLs[0] == victim.peerURL {
			return listed.ID != oldID && !listed.IsLearner
		}
	}
	return false
}
