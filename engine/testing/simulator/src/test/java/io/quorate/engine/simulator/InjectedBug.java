package io.quorate.engine.simulator;

import io.quorate.engine.simulator.scenario.Scenario;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Typical consensus and storage bugs, as source mutations that the simulator must detect. The
 * number is a seed that detects the bug.
 */
enum InjectedBug {
    ACK_BEFORE_FSYNC(
            1,
            "node/src/main/java/io/quorate/engine/node/storage/LogWriteQueue.java",
            "write.durableFuture = storage.append(write.entries, isOnlyWrite ? write.commit : 0);",
            "write.durableFuture = storage.append(write.entries, isOnlyWrite ? write.commit : 0);\n"
                    + "            if (!write.entries.isEmpty())"
                    + " write.durableFuture = CompletableFuture.completedFuture(null);"),
    VOTE_REQUEST_BEFORE_FSYNC(
            1,
            "node/src/main/java/io/quorate/engine/node/raft/RaftLoop.java",
            "} else if (message.type() == MessageType.VOTE) {",
            "} else if (message.type() == MessageType.VOTE) {\n"
                    + "                peers.send(message);"),
    VOTE_NOT_PERSISTED(
            2,
            "node/src/main/java/io/quorate/engine/node/storage/RaftLogStorage.java",
            "latestHardState.term(), latestHardState.vote(), commit)",
            "latestHardState.term(), 0, commit)"),
    TERM_NOT_REWRITTEN_AFTER_ROLLBACK(
            37,
            "node/src/main/java/io/quorate/engine/node/storage/RaftLogStorage.java",
            "        writtenHardState = null;\n",
            ""),
    READ_WITHOUT_QUORUM(
            26,
            "raft/src/main/java/io/quorate/engine/raft/Leader.java",
            "raft.tracker.isSingleton()\n",
            "true || raft.tracker.isSingleton()\n"),
    READ_CONFIRMED_BY_AN_OLD_ROUND(
            72,
            "raft/src/main/java/io/quorate/engine/raft/ReadOnly.java",
            """
                    if (context.length != Long.BYTES) return;
                    // A response cannot acknowledge reads that were never requested.
                    long readNumber =
                            Math.min((long) LONG.get(context, 0), confirmedCount + pendingReads.size());
            """,
            """
                    long readNumber = confirmedCount + pendingReads.size();
            """),
    READ_BEFORE_OWN_TERM_COMMITTED(
            12,
            "raft/src/main/java/io/quorate/engine/raft/Leader.java",
            "return log.committed() >= firstIndexOfTerm;",
            "return true;"),
    READ_AT_THE_COMMIT_INDEX(
            2,
            "raft/src/main/java/io/quorate/engine/raft/Leader.java",
            "long index = Math.max(log.committed(), announcedIndex);",
            "long index = log.committed();"),
    UNSYNCED_ENTRIES_ANNOUNCED(
            1,
            "raft/src/main/java/io/quorate/engine/raft/Leader.java",
            "        long lastIndex = log.append(entries);\n",
            "        long lastIndex = log.append(entries);\n        announce(lastIndex);\n"),
    ANNOUNCED_WITH_MORE_VOTERS(
            6,
            "raft/src/main/java/io/quorate/engine/raft/Leader.java",
            " && voters.ids().size() <= 3",
            ""),
    ANNOUNCED_TO_LEARNERS(
            35,
            "raft/src/main/java/io/quorate/engine/raft/Leader.java",
            " && !progress.isLearner() ? announcedIndex",
            " ? announcedIndex"),
    ANNOUNCED_ACROSS_A_MEMBERSHIP_CHANGE(
            14,
            "raft/src/main/java/io/quorate/engine/raft/Leader.java",
            "anyPairIsQuorum && pendingConfIndex <= log.applied()",
            "anyPairIsQuorum"),
    FOLLOWER_COMMITS_UNSYNCED_ENTRIES(
            1,
            "raft/src/main/java/io/quorate/engine/raft/Follower.java",
            "raft.log.stableIndex()",
            "raft.log.lastIndex()"),
    FOLLOWER_COMMITS_ENTRIES_OF_ANY_TERM(
            15,
            "raft/src/main/java/io/quorate/engine/raft/Follower.java",
            "raft.log.maybeCommit(new EntryId(raft.term, index));",
            "raft.log.commitTo(index);"),
    READ_BEFORE_APPLY(
            1,
            "node/src/main/java/io/quorate/engine/node/raft/ReadIndexQueue.java",
            "if (round.index <= appliedIndex) {",
            "if (true) {"),
    /**
     * Visible only with one entry per message; larger messages also carry an entry of the new term.
     */
    OLD_TERM_COMMITTED_BY_COUNTING(
            2,
            new Mutant.Edit(
                    "raft/src/main/java/io/quorate/engine/raft/RaftLogView.java",
                    "if (id.index() <= committed || id.term() == 0 || !matches(id)) return false;",
                    "if (id.index() <= committed || id.term() == 0) return false;"),
            new Mutant.Edit(
                    "node/src/main/java/io/quorate/engine/node/runtime/FlowLimits.java",
                    "(8 << 20, 1 << 20,",
                    "(8 << 20, 0,")),
    VOTE_FOR_AN_OLDER_LOG(
            3,
            "raft/src/main/java/io/quorate/engine/raft/Raft.java",
            " && log.isUpToDate(new EntryId(m.logTerm(), m.index()))) {",
            ") {"),
    APPLY_BEFORE_DURABLE(
            1,
            "raft/src/main/java/io/quorate/engine/raft/RaftLogView.java",
            "return applyUnstable ? committed : Math.min(committed, stableIndex());",
            "return committed;"),
    TWO_MEMBERSHIP_CHANGES_AT_ONCE(
            2,
            "raft/src/main/java/io/quorate/engine/raft/Leader.java",
            "if (pendingConfIndex > log.applied()) {",
            "if (false) {"),
    STALE_APPEND_TRUNCATES_LOG(
            1,
            "raft/src/main/java/io/quorate/engine/raft/RaftLogView.java",
            "int from = findFirstNew(entries);",
            "int from = 0;"),
    SNAPSHOT_WITHOUT_MEMBERSHIP(
            1,
            "node/src/main/java/io/quorate/engine/node/snapshot/OutgoingSnapshots.java",
            "ConfStates.of(view)",
            "io.quorate.engine.raft.protocol.ConfState.EMPTY"),
    LOG_COMPACTED_BEFORE_STATE_IS_DURABLE(
            3,
            "node/src/main/java/io/quorate/engine/node/apply/Checkpointer.java",
            "state.commit(Durability.SYNC);\n",
            "state.commit(Durability.LAZY);\n"),
    LOG_NOT_RESET_AFTER_SNAPSHOT(
            1,
            "node/src/main/java/io/quorate/engine/node/raft/SnapshotApplier.java",
            "        storage.reset(position.index(), position.term());\n",
            ""),
    ENTRY_APPLIED_AGAIN(
            2,
            new Mutant.Edit(
                    "node/src/main/java/io/quorate/engine/node/NodeComponents.java",
                    ".applied(state.applied().index())",
                    ".applied(Math.max(log.baseIndex(), state.applied().index() - 1))"),
            new Mutant.Edit(
                    "node/src/main/java/io/quorate/engine/node/apply/EntryApplier.java",
                    "if (entry.index() <= state.applied().index()) {",
                    "if (entry.index() < state.applied().index()) {")),
    PROPOSAL_DUPLICATED(
            3,
            "node/src/main/java/io/quorate/engine/node/raft/ProposalQueue.java",
            "long term = raft.proposeInCurrentTerm(entries);",
            "raft.propose(entries); long term = raft.proposeInCurrentTerm(entries);"),
    CANCELLED_PROPOSAL_SUBMITTED(
            1,
            "node/src/main/java/io/quorate/engine/node/raft/ProposalQueue.java",
            "proposal.requester().isCancelled().getAsBoolean()",
            "false"),
    APPLY_DEPENDS_ON_THE_MEMBER(
            1,
            "node/src/main/java/io/quorate/engine/node/apply/EntryApplier.java",
            "quota.admits(command, state.uncommittedBytes());\n",
            "quota.admits(command, state.uncommittedBytes());\n"
                    + "        if (proposal != null && command instanceof Command.DeleteRange) {\n"
                    + "            command = new Command.Compact(1, false);\n"
                    + "        }\n"),
    USERS_NOT_RELOADED_WITH_A_SNAPSHOT(
            1,
            "state/src/main/java/io/quorate/engine/state/AppliedState.java",
            "            components = loadComponents(view, components.leases());\n",
            """
            var loaded = loadComponents(view, components.leases());
            components = new StateComponents(
                    loaded.writer(), loaded.leases(), loaded.compactor(), loaded.checkpointer(),
                    loaded.verifier(), loaded.membership(),
                    loaded.alarms(), loaded.downgrade(), components.auth(), loaded.meta());
            """),
    ROLE_REVOCATION_NOT_PERSISTED(
            34,
            "state/src/main/java/io/quorate/engine/state/auth/AuthStore.java",
            """
                        batch.put(
                                Keyspaces.AUTH_USERS,
                                AuthRecordCodec.utf8(user.name()),
                                AuthRecordCodec.encode(changed));
            """,
            ""),
    PERMISSION_CHECKED_BY_PROPOSER_ONLY(
            1,
            "node/src/main/java/io/quorate/engine/node/apply/EntryApplier.java",
            "state.apply(command, request.caller(), position, inlineBytes)",
            "state.apply(command, proposal != null ? request.caller() : state.auth().root(),"
                    + " position, inlineBytes)"),
    COMPACTION_OVERTAKES_WATCHERS(
            37,
            "state/src/main/java/io/quorate/engine/state/watch/HistoryReader.java",
            "return pins.oldestRevision();",
            "return compactRevision();"),
    RENEWAL_IGNORES_UNAPPLIED_REVOCATION(
            3,
            "node/src/main/java/io/quorate/engine/node/lease/Lessor.java",
            "appendedRevocations.containsKey(id) ? null : queue.timer(id);",
            "queue.timer(id);"),
    RENEWAL_KEEPS_ITS_CHECKPOINT(
            5,
            "node/src/main/java/io/quorate/engine/node/lease/LeaseTimer.java",
            "if (checkpointed && clearFuture == null) {",
            "if (false) {"),
    RENEWAL_NEVER_SERVED(
            6,
            "node/src/main/java/io/quorate/engine/node/lease/Lessor.java",
            "return timer != null && timer.isDue(nanoTime.getAsLong());",
            "return timer != null;"),
    RENEWED_LEASE_EXPIRES_LATE(
            6,
            "node/src/main/java/io/quorate/engine/node/lease/LeaseTimer.java",
            "deadline = now + ttl * NANOS_PER_SECOND;",
            "deadline = now + 3 * ttl * NANOS_PER_SECOND;"),
    DEFERRED_RENEWAL_REPORTED_AS_EXPIRED(
            36,
            "node/src/main/java/io/quorate/engine/node/lease/LeaderSession.java",
            "renewals.get(i).ttlFuture.completeExceptionally(deferral);",
            "renewals.get(i).ttlFuture.complete(0L);"),
    SESSION_OUTLIVES_ITS_LEADER(
            3,
            "node/src/main/java/io/quorate/engine/node/lease/LeaseForwarder.java",
            "        closeStaleSession();\n",
            ""),
    REVOKED_LEASE_KEEPS_ITS_TIMER(
            1,
            "node/src/main/java/io/quorate/engine/node/lease/LeaseExpiryQueue.java",
            "timer = timers.remove(id);",
            "timer = timers.get(id);"),
    CONTROL_MESSAGES_NOT_RELEASED(
            1,
            "node/src/main/java/io/quorate/engine/node/raft/InboundThrottle.java",
            "        controlMessages.release(step.controlBytes());\n",
            ""),
    STALLED_LEADER_STAYS(
            6,
            "node/src/main/java/io/quorate/engine/node/raft/RaftLoop.java",
            "stallDetector.tick(raft, now, !snapshotApplier.isIdle());",
            ""),
    JOINER_REJECTS_ITS_EARLIER_STATE(
            6,
            Scenario.MEMBERSHIP,
            "node/src/main/java/io/quorate/engine/node/membership/Bootstrap.java",
            "!mayPrecedeOwnAddition(log, state, identity.memberId())",
            "true"),
    INTERRUPTED_JOIN_CHECKED_AGAIN(
            2,
            Scenario.MEMBERSHIP,
            "node/src/main/java/io/quorate/engine/node/membership/FirstStartValidator.java",
            "if (logIdentity.isPresent()) {",
            "if (false) {"),
    INTERRUPTED_BOOTSTRAP_CHECKED_AGAIN(
            39,
            Scenario.MEMBERSHIP,
            "node/src/main/java/io/quorate/engine/node/membership/FirstStartValidator.java",
            "if (logIdentity.isPresent()) return;",
            ""),
    IDENTITY_NOT_CHECKED(
            1,
            Scenario.LOST_VOLUME,
            "node/src/main/java/io/quorate/engine/node/PeerManager.java",
            "identityGate.check(from, envelope);",
            "List.of();"),
    STORED_COMMIT_INDEX_TRUSTED(
            105,
            Scenario.MEMBERSHIP,
            "node/src/main/java/io/quorate/engine/node/storage/RaftLogStorage.java",
            "commit = lastChange;",
            ""),
    GAUGES_NOT_RELOADED_WITH_A_SNAPSHOT(
            1,
            Scenario.MEMBERSHIP,
            "node/src/main/java/io/quorate/engine/node/apply/ApplyObserver.java",
            "metrics.reloadStateGauges(identity.memberId(), state);",
            ""),
    SILENCE_COUNTS_AS_CONSENT(
            5,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/MembershipController.java",
            "Optional<Origin> origin = current.step(desired, statuses);",
            """
            var urls = desired.desiredUrls().stream()
                    .filter(url -> url.equals(peerUrl) || statuses.containsKey(url))
                    .toList();
            if (!urls.isEmpty()) desired = new DesiredMembership(urls, urls.size(), desired.restore());
            Optional<Origin> origin = current.step(desired, statuses);
            """),
    ALONE_AFTER_READING_OWN_CLAIM(
            56,
            Scenario.WITNESS,
            "node/src/main/java/io/quorate/engine/node/witness/WitnessSession.java",
            "if (finished.isClaim) claimed",
            "if (record.is(HELD, memberId)) claimed"),

    WITNESS_FREED_BEFORE_THE_PEER_HAS_CAUGHT_UP(
            16,
            Scenario.WITNESS,
            "node/src/main/java/io/quorate/engine/node/witness/WitnessSession.java",
            "return raft.commitIndex() >= barrier.index;",
            "return true;"),

    CLAIM_OUTLIVES_ITS_RELEASE(
            1,
            Scenario.WITNESS,
            "node/src/main/java/io/quorate/engine/node/witness/WitnessSession.java",
            "if (next != HELD) giveUpClaim();",
            ""),

    ALONE_DESPITE_A_PENDING_CHANGE(
            37,
            Scenario.WITNESS,
            "raft/src/main/java/io/quorate/engine/raft/Raft.java",
            "entry -> !mayCommitAlone(ConfChangeCodec.decode(entry))",
            "entry -> false"),

    WITNESS_RECORD_STARTS_FREE(
            211,
            Scenario.WITNESS,
            "node/src/main/java/io/quorate/engine/node/witness/WitnessRecord.java",
            "new WitnessRecord(State.ABSENT,",
            "new WitnessRecord(State.FREE,"),

    WITNESS_RECORD_SHARED_BY_CONFIGURATIONS(
            601,
            Scenario.WITNESS,
            "node/src/main/java/io/quorate/engine/node/witness/VoterPair.java",
            "state.membership().removedCount()",
            "0"),

    CLAIM_FROM_BELOW_THE_RECORD(
            9,
            Scenario.DIVERGENCE,
            "node/src/main/java/io/quorate/engine/node/witness/WitnessSession.java",
            "mayClaim && raft.hasEntry(known.position())",
            "mayClaim"),

    ALONE_WITHOUT_A_FORK(
            1,
            Scenario.DIVERGENCE,
            "node/src/main/java/io/quorate/engine/node/witness/WitnessSession.java",
            "timelines.fork(raft);",
            ""),

    TIMELINE_ADOPTED_WITHOUT_A_CHECK(
            6,
            Scenario.DIVERGENCE,
            "node/src/main/java/io/quorate/engine/node/witness/TimelineGate.java",
            "other.forkFrom(own).covers(raft.committedEntry(), raft.lastEntry())",
            "true"),

    MESSAGES_CROSS_TIMELINES(
            1,
            Scenario.WITNESS,
            "node/src/main/java/io/quorate/engine/node/witness/TimelineGate.java",
            "return matches ||",
            "return true ||"),

    UNUSABLE_DATA_CONSENTS(
            5,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/ClusterJoiner.java",
            "boolean empty = ",
            "boolean empty = true || "),
    BACKUP_HISTORY_IGNORED(
            15,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/ClusterJoiner.java",
            " && !backups.holdsHistory()",
            ""),
    NONCE_REUSED(
            1,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/ClusterJoiner.java",
            "new JoinState(random.nextLong(), List.of())",
            "new JoinState(peerUrl.hashCode(), List.of())"),
    CORRUPT_DATA_TREATED_AS_REMOVED(
            2,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/MembershipController.java",
            "Obsolescence.CORRUPT",
            "Obsolescence.REMOVED"),
    SILENT_VOTER_REMOVED(
            2,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/Reconciler.java",
            ".filter(this::isSuperseded)",
            ".filter(voter -> statusOf(voter).isEmpty())"),
    LATE_FOUNDER_REPLACED(
            84,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/Reconciler.java",
            "!isFounder(pendingMember)",
            "true"),
    LEARNER_NEVER_REPLACED(
            4,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/Reconciler.java",
            "if (isSuperseded(learner))",
            "if (false)"),
    RESTORE_REPEATED(
            26,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/RestoreCheck.java",
            "restore.id() > lastId",
            "true"),
    ROLLBACK_IGNORED(
            217,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/MembershipController.java",
            "if (origin.isEmpty()) endGuard(member.get());",
            "endGuard(member.get());"),
    WAITING_COPY_BLOCKS_ELECTION(
            6259,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/RollbackGuard.java",
            "canElectWithoutWaitingCopies(own, respondents);",
            "false;"),
    LOG_OF_A_COPY_ALWAYS_IGNORED(
            4685,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/RollbackGuard.java",
            "canElectWithoutWaitingCopies(own, respondents);",
            "true;"),
    MOVE_NOT_FOLLOWED(
            175,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/Reconciler.java",
            "newUrlOf(member).isPresent()",
            "false"),
    RESTORE_POINT_NOT_COMPARED(
            232,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/Formation.java",
            "    List<String> peerUrls() {",
            """
            public boolean equals(Object other) {
                return other instanceof Formation that && founders.equals(that.founders);
            }
            List<String> peerUrls() {
            """),
    FULL_DISK_RAISES_AN_ALARM(
            3,
            Scenario.REPLICAS,
            "node/src/main/java/io/quorate/engine/node/Node.java",
            "components.localSpace.tick();",
            """
            components.localSpace.tick();
            if (components.diskMonitor.isDiskFull()) components.proposer.spaceAlarm().raiseForQuota();
            """),

    /** A forced copy dials its former peers, which then take it for the member that has moved. */
    STAGING_COPY_REPORTS_REMOVAL(
            4,
            Scenario.COPY,
            new Mutant.Edit(
                    "node/src/main/java/io/quorate/engine/node/NodeComponents.java",
                    "LogReplayer.replay(log, writer, _ -> true);",
                    ""),
            new Mutant.Edit(
                    "node/src/main/java/io/quorate/engine/node/PeerManager.java",
                    "!registry.dropAnnouncedUrls(peerId)",
                    "true")),

    /** A copy forks a timeline, and the peer of its original hears of it. */
    CLONE_DIVERGES_A_PAIR(
            9,
            Scenario.COPY,
            new Mutant.Edit(
                    "node/src/main/java/io/quorate/engine/node/peer/PeerRegistry.java",
                    "if (mayBeCopy(from))",
                    "if (false)"),
            new Mutant.Edit(
                    "node/src/main/java/io/quorate/engine/node/witness/WitnessSession.java",
                    "!timelines.isListedElsewhere()",
                    "true")),
    CLONED_CLUSTER_ADMITTED(
            13,
            Scenario.COPY,
            "node/src/main/java/io/quorate/engine/node/peer/PeerRegistry.java",
            "this.automatic = automatic;",
            "this.automatic = false;"),
    LATE_FOUNDER_DOES_NOT_RESTORE(
            19,
            Scenario.AUTOMATION,
            "node/src/main/java/io/quorate/engine/node/automation/ClusterJoiner.java",
            "if (point.isEmpty() || ",
            "if (true || ");

    private final long seed;
    private final Scenario scenario;
    private final List<Mutant.Edit> edits;

    InjectedBug(long seed, String source, String original, String mutated) {
        this(seed, new Mutant.Edit(source, original, mutated));
    }

    InjectedBug(long seed, Mutant.Edit... edits) {
        this(seed, Scenario.GENERAL, edits);
    }

    InjectedBug(long seed, Scenario scenario, String source, String original, String mutated) {
        this(seed, scenario, new Mutant.Edit(source, original, mutated));
    }

    InjectedBug(long seed, Scenario scenario, Mutant.Edit... edits) {
        this.seed = seed;
        this.scenario = scenario;
        this.edits = List.of(edits);
    }

    long seed() {
        return seed;
    }

    Scenario scenario() {
        return scenario;
    }

    List<Mutant.Edit> edits() {
        return edits;
    }

    Mutant inject(Path tempDir) throws IOException {
        return new Mutant(edits, scenario, tempDir);
    }
}
