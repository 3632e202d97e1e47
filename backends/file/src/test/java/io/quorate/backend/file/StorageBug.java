package io.quorate.backend.file;

import io.quorate.backend.file.BrokenProvider.Behavior;
import io.quorate.backend.file.BrokenProvider.Call;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException.ClosedException;
import io.quorate.spi.storage.StorageException.CorruptionException;
import io.quorate.spi.storage.StorageException.FatalException;
import io.quorate.spi.storage.StorageException.NoSpaceException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Violations of one rule of the storage SPI each, with the TCK test that must detect them. */
enum StorageBug {
    // Raft log
    NEW_LOG_HAS_IDENTITY(
            "Log.newLogIsEmpty",
            "expected: <null>",
            "RaftLog.identity",
            _ -> new LogIdentity(0, 0)),
    ACCEPTS_SECOND_IDENTITY(
            "Log.identityIsWrittenOnce",
            "nothing was thrown",
            "RaftLog.initialize",
            c -> c.on(IllegalArgumentException.class, _ -> done())),
    ACCEPTS_GAP(
            "Log.appendRejectsGaps",
            "nothing was thrown",
            "RaftLog.append",
            c -> c.on(IllegalArgumentException.class, _ -> done())),
    ACCEPTS_COMMITTED_REPLACEMENT(
            "Log.committedEntriesAreNotReplaced",
            "nothing was thrown",
            "RaftLog.append",
            c -> c.on(IllegalArgumentException.class, _ -> done())),
    KEEPS_REPLACED_SUFFIX(
            "Log.uncommittedSuffixIsReplaced",
            "but was: <10>",
            "RaftLog.append",
            c -> replaces(c) ? done() : c.proceed()),
    DROPS_LONE_HARD_STATE(
            "Log.appendsHardStateWithoutEntries",
            "HardState",
            "RaftLog.append",
            c -> c.entries().isEmpty() ? done() : c.proceed()),
    EMPTY_APPEND_OVERTAKES(
            "Log.emptyAppendCompletesAfterPreviousAppend",
            "append",
            "RaftLog.append",
            c -> c.entries().isEmpty() ? done() : c.proceed()),
    HIDES_PENDING_ENTRIES(
            "Log.pendingReplacementsAreVisibleAtOnce",
            "last index",
            "RaftLog.lastIndex",
            c -> c.log().durableIndex()),
    STALE_TERM(
            "Log.pendingReplacementsAreVisibleAtOnce",
            "term 1 at",
            "RaftLog.term",
            c -> Math.min(1, (long) c.proceed())),
    READS_OUT_OF_RANGE(
            "Log.readRejectsOutOfRangeIndexes",
            "nothing was thrown",
            "RaftLog.read",
            c -> c.on(IllegalArgumentException.class, _ -> List.of())),
    COMPACTS_BEYOND_DURABLE(
            "Log.compactAdvancesBaseAndKeepsLaterEntries",
            "nothing was thrown",
            "RaftLog.compact",
            c -> c.on(IllegalArgumentException.class, _ -> done())),
    LOSES_BASE_TERM(
            "Log.compactAdvancesBaseAndKeepsLaterEntries",
            "but was: <0>",
            "RaftLog.baseTerm",
            _ -> 0L),
    NEVER_RECLAIMS_ENTRIES(
            "Log.diskUseStaysBoundedWhileAppendingAndCompacting",
            "exceed the bound",
            "RaftLog.compact",
            _ -> null),
    RESET_LOSES_VOTE(
            "Log.resetDiscardsEntriesAndKeepsVote",
            "vote=0",
            "RaftLog.reset",
            c -> {
                c.log().append(List.of(), new HardState(5, 0, 10)).join();
                return c.proceed();
            }),
    RESET_KEEPS_SUFFIX(
            "Reopen.resetInsideLogDiscardsLaterEntriesPermanently",
            "last index 20",
            "RaftLog.reset",
            c -> {
                c.log().compact((long) c.arguments[0]);
                return null;
            }),
    TRUNCATES_TERM(
            "Reopen.logKeepsFullRangeOfFieldsAndItsChecksAfterReopen",
            "term 0",
            "RaftLog.term",
            c -> (long) c.proceed() & 0xffffffffL),
    TRUNCATES_LARGE_ENTRY(
            "Log.largeWritesMatchModel.0",
            "lengths differ",
            "RaftLog.append",
            c -> c.with(0, truncated(c.entries()))),
    LOG_SIZE_IS_ZERO("Log.sizeOnDiskCoversEntries", "size on disk", "RaftLog.sizeOnDisk", _ -> 0L),
    LOG_USABLE_AFTER_CLOSE(
            "Log.rejectsCallsAfterClose",
            "nothing was thrown",
            "RaftLog.compact",
            c -> c.on(ClosedException.class, _ -> null)),
    LOG_READS_RACE(
            "Log.overlappingCallsMatchModel.0",
            "concurrent call",
            "RaftLog.read",
            StorageBug::notThreadSafe),
    LOG_CLEARS_INTERRUPT(
            "Log.callsSucceedOnInterruptedThread",
            "status was cleared",
            "RaftLog.append",
            StorageBug::clearInterrupt),
    COMPLETES_IN_MONITOR(
            "Log.completesFuturesWithoutHoldingLock",
            "the log is locked",
            "RaftLog.(append|lastIndex)",
            StorageBug::completeInMonitor),
    COMPACT_FAILS_IN_CALLBACK(
            "Log.allowsAppendFromCompletionCallback",
            "planted",
            "RaftLog.compact",
            c ->
                    Thread.currentThread().getName().startsWith("quorate-log")
                            ? fatal()
                            : c.proceed()),
    TERM_READS_ENTRY(
            "Fault.termPerformsNoIo",
            "disk operations",
            "RaftLog.term",
            c -> c.log().read((long) c.arguments[0], c.log().lastIndex() + 1, 0).getFirst().term()),
    CLOSE_DROPS_APPENDS(
            "Reopen.closeWaitsForPendingAppends",
            "expected: <200>",
            "RaftLog.append",
            c -> c.log().lastIndex() < 190 ? c.proceed() : new CompletableFuture<>()),
    HARD_STATE_IN_SECOND_WRITE(
            "Reopen.logWritesAreAtomicAtAnyCrashPoint.0",
            "partial batch",
            "RaftLog.append",
            c -> {
                c.log().append(c.entries(), null).join();
                return c.with(0, List.of());
            }),
    RESET_IN_TWO_WRITES(
            "Reopen.logWritesAreAtomicAtAnyCrashPoint.2",
            "partial batch",
            "RaftLog.reset",
            c -> {
                c.log().reset((long) c.arguments[0] - 1, 0);
                return c.proceed();
            }),
    LOG_HIDES_CORRUPTION(
            "BlackBox.logDetectsCorruptionWhileOpen",
            "corrupt read",
            "RaftLog.read",
            c -> c.on(CorruptionException.class, _ -> List.of())),
    VOTE_HAS_NO_CHECKSUM(
            "BlackBox.logDetectsCorruptionOfEachField",
            "hard state",
            "RaftLog.hardState",
            c -> {
                HardState state = c.log().hardState();
                return new HardState(
                        state.term(), unchecked(c, state.vote(), new byte[0]), state.commit());
            }),
    TYPE_HAS_NO_CHECKSUM(
            "BlackBox.logDetectsCorruptionOfEachField",
            "entry type",
            "RaftLog.read",
            c -> {
                List<Object> entries = new ArrayList<>((List<?>) c.proceed());
                LogEntry first = (LogEntry) entries.getFirst();
                int type = (int) unchecked(c, first.type(), first.data());
                entries.set(0, new LogEntry(first.index(), first.term(), type, first.data()));
                return entries;
            }),
    REPLACEMENT_KEEPS_DURABLE_INDEX(
            "Fault.replacementLowersDurableIndexUntilItIsSynced",
            "but was: <6>",
            "RaftLog.(append|durableIndex)",
            c -> {
                long highest =
                        c.counter().accumulateAndGet((int) c.log().durableIndex(), Math::max);
                return c.arguments == null ? highest : c.proceed();
            }),
    RESET_OVERTAKES_APPEND(
            "Reopen.resetTakesEffectAfterPendingAppends",
            "hard state",
            "RaftLog.reset",
            c -> {
                HardState pending = c.log().hardState();
                c.proceed();
                return c.log().append(List.of(), pending).join();
            }),
    LOG_GROWS_ON_REOPEN(
            "Reopen.reopeningDoesNotGrowLogFiles",
            "bytes after",
            "StorageProvider.openLog",
            StorageBug::openAndLeak),
    LOG_EXCEEDS_BUDGET(
            "Resource.logStaysWithinMemoryBudget",
            "memory in use",
            "RaftLog.memoryBytes",
            c -> c.log().lastIndex() * 4096),

    // State store
    NEW_STORE_HAS_POSITION(
            "State.newStoreIsEmpty", "index=1", "StateStore.applied", _ -> new LogPosition(1, 0)),
    EMPTY_VALUE_IS_ABSENT(
            "State.storesEmptyValues",
            "null",
            "ReadView.get",
            c -> c.proceed() instanceof byte[] value && value.length > 0 ? value : null),
    SHORT_KEY_LIMIT(
            "State.acceptsLargeKeysAndValues",
            "maxKeyBytes",
            "StorageProvider.capabilities",
            _ -> new StorageProvider.Capabilities(511, 8 << 20, 64 << 20, true, false)),
    SMALL_BATCH_LIMIT(
            "State.largeWritesMatchModel.1",
            "after the commit",
            "StateStore.commit",
            c ->
                    withOps(
                            c,
                            op ->
                                    op instanceof WriteBatch.Put put
                                            && put.value().length < 1 << 20)),
    SEEKS_BY_KEY_PREFIX(
            "State.longKeysWithCommonPrefixAreOrdered",
            "expected: <3>",
            "ReadView.cursor",
            c ->
                    c.arguments[1] instanceof byte[] from && from.length > 511
                            ? c.with(1, Arrays.copyOf(from, 511))
                            : c.proceed()),
    SEVEN_BIT_KEYSPACE(
            "State.keyspacesAreIndependent",
            "contents differ",
            "ReadView.get",
            c -> c.with(0, new Keyspace(((Keyspace) c.arguments[0]).id() & 127, ""))),
    IGNORES_DIRECTION(
            "State.orderIsUnsignedLexicographic",
            "differ",
            "ReadView.cursor",
            c -> c.with(3, false)),
    OMITS_SUFFIX(
            "State.readPrefixAndSuffixMatchesValue",
            "suffix",
            "Cursor.readValuePrefixAndSuffix",
            c -> c.with(1, new byte[0])),
    FIRST_OPERATION_WINS(
            "State.lastOperationInBatchWins",
            "contents differ",
            "StateStore.commit",
            c -> c.with(0, batch(c.ops().reversed()))),
    IGNORES_CLEAR(
            "State.clearRemovesPreviouslySyncedKeys",
            "expected: <null>",
            "StateStore.commit",
            c ->
                    c.with(
                            0,
                            batch(
                                    c.ops().stream()
                                            .filter(WriteBatch.Put.class::isInstance)
                                            .toList()))),
    ACCEPTS_LOWER_INDEX(
            "State.commitRejectsDecreasingIndex",
            "nothing was thrown",
            "StateStore.commit",
            c -> c.on(IllegalArgumentException.class, _ -> done())),
    SKIPS_EQUAL_INDEX(
            "State.commitRejectsDecreasingIndex",
            "null",
            "StateStore.commit",
            c -> c.store().applied().equals(c.arguments[1]) ? done() : c.proceed()),
    LAZY_FUTURE_IS_PENDING(
            "State.storesEmptyValues",
            "must be complete",
            "StateStore.commit",
            _ -> new CompletableFuture<>()),
    NEVER_DURABLE(
            "State.syncAdvancesDurablePosition",
            "index=0",
            "StateStore.durableApplied",
            _ -> LogPosition.NONE),
    VIEW_SEES_LATER_COMMITS(
            "State.viewOfSyncedDataIsIsolatedFromLaterChanges",
            "the view has changed",
            "ReadView.cursor",
            c -> c.proceedOn(c.store().view())),
    BATCH_VISIBLE_BEFORE_POSITION(
            "State.batchAndPositionBecomeVisibleAtomically.0",
            "partial batch",
            "StateStore.commit",
            StorageBug::commitInTwoSteps),
    BATCH_DURABLE_BEFORE_POSITION(
            "Reopen.stateWritesAreAtomicAtAnyCrashPoint.0",
            "matches no commit",
            "StateStore.commit",
            StorageBug::commitInTwoSteps),
    INSTALL_CLEARS_FIRST(
            "Reopen.stateWritesAreAtomicAtAnyCrashPoint.2",
            "matches no commit",
            "StateStore.beginInstall",
            StorageBug::clearFirst),
    INSTALL_HIDES_OLD_STATE(
            "State.installReplacesStateAtomically",
            "null",
            "StateStore.beginInstall",
            StorageBug::clearFirst),
    LIMITS_VIEWS(
            "State.supportsThousandOpenViews",
            "planted",
            "StateStore.view",
            c -> c.counter().incrementAndGet() > 126 ? fatal() : c.proceed()),
    VIEW_READS_RACE(
            "State.viewIsThreadSafe", "concurrent call", "ReadView.get", StorageBug::notThreadSafe),
    CURSOR_OUTLIVES_VIEW(
            "State.viewClosedByAnotherThreadRejectsReads",
            "nothing was thrown",
            "Cursor.next",
            c -> c.on(ClosedException.class, _ -> false)),
    STORE_USABLE_AFTER_CLOSE(
            "State.rejectsCallsAfterClose",
            "nothing was thrown",
            "StateStore.verify",
            c -> c.on(ClosedException.class, _ -> null)),
    STORE_CLEARS_INTERRUPT(
            "State.callsSucceedOnInterruptedThread",
            "status was cleared",
            "StateStore.commit",
            StorageBug::clearInterrupt),
    SIZE_NEVER_SHRINKS(
            "State.sizeInUseTracksLiveData",
            "size in use",
            "StateStore.sizeInUse",
            c -> (long) c.counter().accumulateAndGet((int) c.store().sizeInUse(), Math::max)),
    SIZE_COUNTS_OVERWRITES(
            "State.sizeInUseExcludesOverwrittenAndClearedData",
            "size in use",
            "StateStore.sizeInUse",
            c -> c.store().sizeInUse() * c.store().applied().index()),
    SIZE_IS_NOT_RESTORED(
            "Reopen.positionAndSizeInUseSurviveInstallAndReopen",
            "size in use",
            "StateStore.sizeInUse",
            _ -> 0L),
    FILES_NEVER_SHRINK(
            "State.sizeInUseTracksLiveData",
            "size on disk",
            "StateStore.sizeOnDisk",
            c -> (long) c.counter().accumulateAndGet((int) c.store().sizeOnDisk(), Math::max)),
    DEFRAGMENT_BLOCKS_VIEWS(
            "Fault.defragmentDoesNotBlockViews",
            "blocked",
            "StateStore.(defragment|view)",
            StorageBug::completeInMonitor),
    ACCEPTS_UNORDERED_SNAPSHOT(
            "State.installRejectsKeyspacesOutOfOrder",
            "nothing was thrown",
            "SnapshotInstaller.put",
            c -> c.on(IllegalArgumentException.class, _ -> done())),
    ACCEPTS_SECOND_INSTALLER(
            "State.uncommittedInstallHasNoEffect",
            "nothing was thrown",
            "StateStore.beginInstall",
            c -> c.on(IllegalStateException.class, _ -> null)),
    PREPARE_COMMITS(
            "State.preparedInstallIsInvisibleUntilCommitted",
            "null",
            "SnapshotInstaller.prepare",
            StorageBug::commitInstall),
    CLOSE_COMMITS(
            "State.uncommittedInstallHasNoEffect",
            "index=900",
            "SnapshotInstaller.close",
            StorageBug::commitInstall),
    INSTALL_KEEPS_OLD_STATE(
            "State.installDiscardsConcurrentCommits",
            "expected: <1>",
            "SnapshotInstaller.commit",
            _ -> null),
    INSTALLER_USABLE_AFTER_CLOSE(
            "State.emptySnapshotClearsStateAndClosedInstallerRejectsCalls",
            "nothing was thrown",
            "SnapshotInstaller.commit",
            c -> c.on(ClosedException.class, _ -> null)),
    LEAKS_ABANDONED_INSTALL(
            "Reopen.abandonedInstallIsCleanedUp", "bytes after", "FileIo.delete", _ -> null),
    STATE_GROWS_ON_REOPEN(
            "Reopen.reopeningDoesNotGrowStateFiles",
            "bytes after",
            "StorageProvider.openState",
            StorageBug::openAndLeak),
    NEVER_RECLAIMS_RECORDS(
            "Resource.idleStateStoreReclaimsSpaceOfDeletedRecords",
            "bytes on disk",
            "FileIo.delete",
            _ -> null),
    CLOSE_ENDS_SCAN_SILENTLY(
            "State.readDuringCloseOfViewIsCorrectOrRejected",
            "read during close",
            "Cursor.next",
            c -> {
                // Stands for I/O, during which another thread runs even on one core.
                LockSupport.parkNanos(100_000);
                return c.on(ClosedException.class, _ -> false);
            }),
    POSITION_HAS_NO_CHECKSUM(
            "BlackBox.stateDetectsCorruptionOfKeyAndPosition",
            "no checksum covers",
            "(StateStore|ReadView).applied",
            c -> {
                LogPosition position = (LogPosition) c.proceed();
                return new LogPosition(
                        unchecked(c, position.index(), new byte[0]), position.term());
            }),
    GET_HIDES_CORRUPTION(
            "BlackBox.stateDetectsCorruptionInReadsAndVerify",
            "corrupt read",
            "ReadView.get",
            c -> c.on(CorruptionException.class, _ -> null)),
    VERIFY_DOES_NOTHING(
            "BlackBox.stateDetectsCorruptionInReadsAndVerify",
            "verify missed",
            "StateStore.verify",
            _ -> null),

    // Overlapping calls to a Raft log
    READ_FAILS_DURING_APPEND(
            "Log.overlappingCallsMatchModel.0",
            "planted",
            "RaftLog.(read|append)",
            c -> failDuring(c, "append")),
    READ_SEES_REPLACED_ENTRIES(
            "Log.overlappingCallsMatchModel.1",
            "expected",
            "RaftLog.(read|append)",
            c -> {
                if (c.is("read")) return c.counter().get() > 0 ? List.of() : c.proceed();
                return replaces(c) ? countWhilePending(c) : c.proceed();
            }),
    READ_FAILS_DURING_COMPACTION(
            "Log.overlappingCallsMatchModel.2",
            "planted",
            "RaftLog.(read|compact)",
            c -> failDuring(c, "compact")),
    COMPACTION_LOSES_PENDING_APPEND(
            "Log.overlappingCallsMatchModel.2",
            "after a reopen",
            "RaftLog.compact",
            c ->
                    c.log().durableIndex() < c.log().lastIndex()
                            ? c.damagingOnClose(() -> damageLastEntry(c.log()))
                            : c.proceed()),
    LOG_SIZE_FAILS_DURING_RESET(
            "Log.overlappingCallsMatchModel.3",
            "planted",
            "RaftLog.(sizeOnDisk|reset)",
            c -> failDuring(c, "reset")),
    READ_FAILS_DURING_RESET(
            "Log.overlappingCallsMatchModel.3",
            "planted",
            "RaftLog.(term|reset)",
            c -> failDuring(c, "reset")),
    READ_FAILS_DURING_CLOSE(
            "Log.overlappingCallsMatchModel.4",
            "planted",
            "RaftLog.(read|term|close)",
            c -> failDuring(c, "close")),
    LOG_CLOSE_CLEARS_INTERRUPT(
            "Log.callsSucceedOnInterruptedThread",
            "status was cleared",
            "RaftLog.close",
            StorageBug::clearInterrupt),
    COMMIT_INDEX_NEVER_DECREASES(
            "Log.hardStateMayLagBehindEntries",
            "hard state",
            "RaftLog.append",
            c ->
                    c.arguments[1] instanceof HardState state
                                    && state.commit() < c.log().hardState().commit()
                            ? c.with(1, null)
                            : c.proceed()),
    COMPACTS_ONLY_TO_COMMIT_INDEX(
            "Log.hardStateMayLagBehindEntries",
            "expected: <15>",
            "RaftLog.compact",
            c -> c.with(0, Math.min((long) c.arguments[0], c.log().hardState().commit()))),

    // Large writes to a Raft log
    LOSES_LARGE_ENTRY_ON_REOPEN(
            "Log.largeWritesMatchModel.0",
            "and a reopen",
            "RaftLog.append",
            c ->
                    c.entries().getFirst().data().length > Limit.BYTES
                            ? c.damagingOnClose(() -> damageLastEntry(c.log()))
                            : c.proceed()),
    LIMITS_BYTES_OF_APPEND(
            "Log.largeWritesMatchModel.1",
            "planted",
            "RaftLog.append",
            c ->
                    c.entries().stream().mapToLong(entry -> entry.data().length).sum() > 64 << 20
                            ? fatal()
                            : c.proceed()),
    LIMITS_ENTRIES_OF_APPEND(
            "Log.largeWritesMatchModel.2",
            "last index",
            "RaftLog.append",
            c -> c.with(0, c.entries().stream().limit(1 << 18).toList())),
    LIMITS_ENTRIES_OF_READ(
            "Log.largeWritesMatchModel.2",
            "but was: <65535>",
            "RaftLog.read",
            c -> ((List<?>) c.proceed()).stream().limit(Limit.COUNT).toList()),
    READ_LIMIT_OVERFLOWS(
            "Log.largeWritesMatchModel.3",
            "but was: <1>",
            "RaftLog.read",
            c -> c.with(2, (long) c.arguments[2] & Integer.MAX_VALUE)),
    SPLITS_LARGE_APPEND(
            "Log.largeWritesMatchModel.2",
            "partial batch",
            "RaftLog.append",
            c -> {
                List<LogEntry> entries = c.entries();
                if (entries.size() <= Limit.COUNT) return c.proceed();
                int half = entries.size() / 2;
                c.log().append(entries.subList(0, half), null).join();
                return c.with(0, entries.subList(half, entries.size()));
            }),

    // Overlapping calls to a state store
    LOSES_COMMIT_DURING_SYNC(
            "State.overlappingCallsMatchModel.0",
            "the overlapping calls",
            "StateStore.commit",
            c -> {
                if (c.arguments[2] == Durability.SYNC) return countWhilePending(c);
                return c.counter().get() > 0 ? c.with(0, new WriteBatch()) : c.proceed();
            }),
    DEFRAGMENT_FORGETS_COMMITS(
            "State.overlappingCallsMatchModel.1",
            "the overlapping calls",
            "StateStore.defragment",
            c -> rewrite(c.store(), c.store().view(), _ -> true)),
    DEFRAGMENT_FORGETS_COMMITS_ON_REOPEN(
            "State.overlappingCallsMatchModel.1",
            "after a reopen",
            "StateStore.commit",
            c -> c.overlaps("StateStore.defragment") ? losePutsOnClose(c, _ -> true) : c.proceed()),
    DEFRAGMENT_FORGETS_DELETES(
            "State.overlappingCallsMatchModel.1",
            "the overlapping calls",
            "StateStore.commit",
            c ->
                    withOps(
                            c,
                            op ->
                                    !(op instanceof WriteBatch.Delete
                                            && c.overlaps("StateStore.defragment")))),
    DEFRAGMENT_FORGETS_CLEARS(
            "State.overlappingCallsMatchModel.1",
            "the overlapping calls",
            "StateStore.commit",
            c ->
                    withOps(
                            c,
                            op ->
                                    !(op instanceof WriteBatch.Clear
                                            && c.overlaps("StateStore.defragment")))),
    DEFRAGMENT_FORGETS_COMMITS_ON_CRASH(
            "Reopen.stateWritesAreAtomicAtAnyCrashPoint.3",
            "recovered",
            "StateStore.commit",
            c -> c.overlaps("StateStore.defragment") ? c.with(2, Durability.LAZY) : c.proceed()),
    SIZE_FAILS_DURING_DEFRAGMENT(
            "State.overlappingCallsMatchModel.1",
            "planted",
            "StateStore.(sizeOnDisk|defragment)",
            c -> failDuring(c, "defragment")),
    READ_FAILS_DURING_DEFRAGMENT(
            "State.overlappingCallsMatchModel.1",
            "planted",
            "ReadView.get|StateStore.defragment",
            c -> failDuring(c, "defragment")),
    DEFRAGMENTS_RACE(
            "State.overlappingCallsMatchModel.2",
            "concurrent call",
            "StateStore.defragment",
            StorageBug::notThreadSafe),
    STAGING_LOSES_COMMITS(
            "State.overlappingCallsMatchModel.3",
            "the overlapping calls",
            "StateStore.commit",
            c -> withOps(c, _ -> !c.overlaps("SnapshotInstaller.prepare"))),
    INSTALL_FAILS_PENDING_SYNC(
            "State.overlappingCallsMatchModel.3",
            "planted",
            "StateStore.commit",
            c ->
                    ((CompletableFuture<?>) c.proceed())
                            .thenRun(() -> {
                                if (c.overlaps("SnapshotInstaller.commit")) fatal();
                            })),
    INSTALLER_IS_THREAD_CONFINED(
            "State.overlappingCallsMatchModel.3",
            "another thread",
            "StateStore.beginInstall|SnapshotInstaller.commit",
            c -> confine(c, "beginInstall")),
    DEFRAGMENT_UNDOES_INSTALL(
            "State.overlappingCallsMatchModel.4",
            "the overlapping calls",
            "StateStore.defragment",
            c -> {
                try (ReadView before = c.store().view()) {
                    c.proceed();
                    boolean installed = c.store().applied().term() != before.applied().term();
                    return installed ? rewrite(c.store(), before, _ -> true) : null;
                }
            }),
    DEFRAGMENT_DELETES_STAGED_SNAPSHOT(
            "State.overlappingCallsMatchModel.4",
            "planted",
            "StateStore.(beginInstall|defragment)|SnapshotInstaller.commit",
            c -> {
                if (c.is("commit")) return c.counter().get() > 0 ? fatal() : c.proceed();
                c.counter().set(c.is("defragment") ? 1 : 0);
                return c.proceed();
            }),
    CLOSE_FAILS_DEFRAGMENT(
            "State.overlappingCallsMatchModel.5",
            "planted",
            "StateStore.defragment",
            c -> {
                c.on(ClosedException.class, _ -> fatal());
                return c.overlaps("StateStore.close") ? fatal() : null;
            }),
    CLOSE_FAILS_STAGING(
            "State.overlappingCallsMatchModel.5",
            "planted",
            "SnapshotInstaller.(put|prepare)",
            c -> c.on(ClosedException.class, _ -> fatal())),
    CLOSE_OF_STORE_ENDS_SCAN_SILENTLY(
            "State.overlappingCallsMatchModel.5",
            "CompletionException",
            "Cursor.next|StateStore.close",
            c -> {
                if (c.is("close")) c.counter().set(1);
                return c.is("next") && c.counter().get() > 0 ? false : c.proceed();
            }),
    VIEW_IS_THREAD_CONFINED(
            "State.supportsThousandOpenViews",
            "another thread",
            "StateStore.view|ReadView.get",
            c -> confine(c, "view")),
    SYNC_COMPLETES_IN_MONITOR(
            "State.allowsCallsFromCompletionCallback",
            "the store is locked",
            "StateStore.(commit|view)",
            StorageBug::completeInMonitor),
    DEFRAGMENT_CLEARS_INTERRUPT(
            "State.callsSucceedOnInterruptedThread",
            "status was cleared",
            "StateStore.defragment",
            StorageBug::clearInterrupt),
    SKIPS_SYNC_AT_SAME_POSITION(
            "State.commitsAtSamePositionSurviveReopen",
            "and a reopen",
            "StateStore.commit",
            c ->
                    c.store().durableApplied().equals(c.arguments[1])
                            ? c.with(2, Durability.LAZY)
                            : c.proceed()),
    SAME_POSITION_NOT_SYNCED(
            "BlackBox.durableStateSurvivesPowerLoss.6",
            "after SYNC_AT_SAME_POSITION",
            "StateStore.commit",
            c -> c.withoutFsyncIf(c.store().durableApplied().equals(c.arguments[1]))),
    SKIPS_INSTALL_AT_SAME_POSITION(
            "State.installsSnapshotFromOwnView",
            "after the install",
            "StateStore.beginInstall|SnapshotInstaller.commit",
            c -> {
                if (c.is("commit")) return c.counter().get() > 0 ? null : c.proceed();
                c.counter().set(c.store().applied().equals(c.arguments[0]) ? 1 : 0);
                return c.proceed();
            }),

    // Large writes to a state store
    LOSES_LARGE_VALUE_ON_REOPEN(
            "State.largeWritesMatchModel.0",
            "the commit and a reopen",
            "StateStore.commit",
            c -> losePutsOnClose(c, put -> put.value().length > Limit.BYTES)),
    LOSES_LONG_KEY_ON_REOPEN(
            "State.largeWritesMatchModel.3",
            "the commit and a reopen",
            "StateStore.commit",
            c -> losePutsOnClose(c, put -> put.key().length > Short.MAX_VALUE)),
    DEFRAGMENT_DROPS_LARGE_VALUE(
            "State.largeWritesMatchModel.0",
            "a defragmentation",
            "StateStore.defragment",
            c -> rewrite(c.store(), c.store().view(), put -> put.value().length <= Limit.BYTES)),
    DEFRAGMENT_FORGETS_LARGE_COMMIT(
            "State.largeWritesMatchModel.1",
            "during a defragmentation",
            "StateStore.commit",
            c ->
                    c.overlaps("StateStore.defragment")
                                    && ((WriteBatch) c.arguments[0]).bytes() > Limit.BYTES
                            ? losePutsOnClose(c, _ -> true)
                            : c.proceed()),
    REJECTS_BATCH_ABOVE_ITS_LIMIT(
            "State.largeWritesMatchModel.1",
            "planted",
            "StateStore.commit",
            c -> ((WriteBatch) c.arguments[0]).bytes() > 64 << 20 ? fatal() : c.proceed()),
    COMMIT_DURING_DEFRAGMENT_NOT_SYNCED(
            "BlackBox.durableStateSurvivesPowerLoss.7",
            "after DEFRAGMENT_DURING_COMMITS",
            "StateStore.commit",
            c -> c.withoutFsyncIf(c.overlaps("StateStore.defragment"))),
    SPLITS_BATCH_AT_A_SYNC(
            "Fault.hugeBatchIsAtomicAtItsSyncs.1",
            "matches no commit",
            "StateStore.commit",
            c -> c.ops().size() > Limit.COUNT ? commitInHalves(c) : c.proceed()),
    INSTALL_TRUNCATES_LARGE_VALUE(
            "State.largeWritesMatchModel.0",
            "an install",
            "SnapshotInstaller.put",
            c -> c.with(2, truncated((byte[]) c.arguments[2]))),
    SPLITS_BATCH_BY_BYTES(
            "State.largeWritesMatchModel.1",
            "partial batch",
            "StateStore.commit",
            c ->
                    ((WriteBatch) c.arguments[0]).bytes() > Limit.BYTES
                            ? commitInHalves(c)
                            : c.proceed()),
    SPLITS_BATCH_BY_COUNT(
            "State.largeWritesMatchModel.2",
            "partial batch",
            "StateStore.commit",
            c -> c.ops().size() > Limit.COUNT ? commitInHalves(c) : c.proceed()),
    SPLITS_BATCH_ON_DISK(
            "Reopen.hugeBatchesAreAtomicAtAnyCrashPoint.1",
            "matches no commit",
            "StateStore.commit",
            c -> c.ops().size() > Limit.COUNT ? commitInHalves(c) : c.proceed()),
    LIMITS_DELETES_OF_BATCH(
            "State.largeWritesMatchModel.2",
            "a deletion",
            "StateStore.commit",
            c ->
                    withOps(
                            c,
                            op ->
                                    op instanceof WriteBatch.Put
                                            || c.counter().incrementAndGet() <= Limit.COUNT)),
    LIMITS_KEYS_OF_CLEAR(
            "State.largeWritesMatchModel.2",
            "a clear",
            "StateStore.commit",
            c ->
                    withOps(
                            c,
                            op ->
                                    !(op instanceof WriteBatch.Clear
                                            && c.store().sizeInUse() > 1 << 20))),
    LIMITS_UNSYNCED_COMMITS(
            "State.manyLazyCommitsSurviveOneSync",
            "many lazy commits",
            "StateStore.commit",
            c ->
                    c.counter().incrementAndGet() == 10_000
                            ? losePutsOnClose(c, _ -> true)
                            : c.proceed()),
    LOSES_VALUE_OF_BLOCK_SIZE(
            "State.largeWritesMatchModel.3",
            "after the commit",
            "StateStore.commit",
            c ->
                    withOps(
                            c,
                            op ->
                                    !(op instanceof WriteBatch.Put put
                                            && put.value().length == 1 << 16))),
    DEFRAGMENT_DROPS_KEYSPACE(
            "State.largeWritesMatchModel.4",
            "a defragmentation",
            "StateStore.defragment",
            c -> rewrite(c.store(), c.store().view(), put -> put.keyspace().id() != 40)),

    // Provider
    LOG_IGNORES_SETTINGS(
            "Log.rejectsUnknownSetting",
            "nothing was thrown",
            "StorageEnv.settings",
            _ -> new Settings("", Map.of())),
    STATE_IGNORES_SETTINGS(
            "State.rejectsUnknownSetting",
            "nothing was thrown",
            "StorageEnv.settings",
            _ -> new Settings("", Map.of())),
    LOG_IS_NOT_LOCKED(
            "Reopen.secondOpenOfLogIsRejected",
            "LockedException",
            "FileIo.lock",
            _ -> (AutoCloseable) () -> {}),
    STATE_IS_NOT_LOCKED(
            "Reopen.secondOpenOfStateIsRejected",
            "LockedException",
            "FileIo.lock",
            _ -> (AutoCloseable) () -> {}),
    OVERWRITES_FORMAT_MARKER(
            "Reopen.rejectsDirectoryOfAnotherPlugin.0",
            "nothing was thrown",
            "StorageProvider.openLog",
            c -> openAndDelete(c, "STAMP")),
    OMITS_FORMAT_MARKER(
            "Reopen.firstOpenWritesFormatMarker",
            "Optional.empty",
            "StorageProvider.openLog",
            c -> openAndDelete(c, "STAMP")),
    DELETES_FOREIGN_FILES(
            "Reopen.leavesForeignSubdirectoriesAlone.0",
            "foreign file",
            "StorageProvider.openLog",
            c -> openAndDelete(c, "lost+found/file")),

    // Real file system
    IDENTITY_NOT_SYNCED(
            "BlackBox.acknowledgedLogWriteSurvivesPowerLoss.0",
            "after INITIALIZE",
            "RaftLog.initialize",
            c -> c.withoutFsyncIf(true)),
    APPEND_NOT_SYNCED(
            "BlackBox.acknowledgedLogWriteSurvivesPowerLoss.1",
            "after GROUP_COMMIT",
            "RaftLog.append",
            c -> c.withoutFsyncIf(true)),
    LONE_ENTRIES_NOT_SYNCED(
            "BlackBox.acknowledgedLogWriteSurvivesPowerLoss.2",
            "after ENTRIES_ONLY",
            "RaftLog.append",
            c -> c.withoutFsyncIf(c.arguments[1] == null)),
    VOTE_NOT_SYNCED(
            "BlackBox.acknowledgedLogWriteSurvivesPowerLoss.3",
            "after VOTE_ONLY",
            "RaftLog.append",
            c -> c.withoutFsyncIf(c.entries().isEmpty())),
    REPLACEMENT_NOT_SYNCED(
            "BlackBox.acknowledgedLogWriteSurvivesPowerLoss.4",
            "after REPLACE_SUFFIX",
            "RaftLog.append",
            c -> c.withoutFsyncIf(replaces(c))),
    DURABLE_INDEX_IS_EARLY(
            "Fault.compactRejectsIndexAboveDurableIndex",
            "but was: <6>",
            "RaftLog.durableIndex",
            c -> c.log().lastIndex()),
    RESET_NOT_SYNCED(
            "BlackBox.acknowledgedLogWriteSurvivesPowerLoss.7",
            "after RESET",
            "RaftLog.reset",
            c -> c.withoutFsyncIf(true)),
    TERM_NOT_SYNCED(
            "BlackBox.acknowledgedLogWriteSurvivesPowerLoss.8",
            "after TERM_ONLY",
            "RaftLog.append",
            c -> c.withoutFsyncIf(c.arguments[1] instanceof HardState state && state.vote() == 0)),
    COMMIT_INDEX_NOT_SYNCED(
            "BlackBox.acknowledgedLogWriteSurvivesPowerLoss.9",
            "after COMMIT_ONLY",
            "RaftLog.append",
            c -> c.withoutFsyncIf(onlyCommits(c))),
    LAST_BATCH_DECIDES_FSYNC(
            "BlackBox.acknowledgedLogWriteSurvivesPowerLoss.10",
            "after GROUP_ENDING",
            "RaftLog.append",
            c -> c.withoutFsyncIf(c.counter().getAndSet(c.entries().size()) > 0 && onlyCommits(c))),
    FIRST_BATCH_DECIDES_FSYNC(
            "BlackBox.acknowledgedLogWriteSurvivesPowerLoss.11",
            "after GROUP_STARTING",
            "RaftLog.append",
            c -> c.withoutFsyncIf(c.counter().getAndSet(onlyCommits(c) ? 1 : 0) == 1)),
    RECOVERED_LOG_NOT_SYNCED(
            "BlackBox.recoveredDataSurvivesPowerLoss.0",
            "after recovery",
            "StorageProvider.openLog",
            c -> c.withoutFsyncIf(Files.exists(c.directory().resolve("STAMP")))),
    COMMIT_NOT_SYNCED(
            "BlackBox.durableStateSurvivesPowerLoss.0",
            "after SYNC",
            "StateStore.commit",
            c -> c.withoutFsyncIf(true)),
    EMPTY_COMMIT_NOT_SYNCED(
            "BlackBox.durableStateSurvivesPowerLoss.1",
            "after EMPTY_SYNC",
            "StateStore.commit",
            c -> c.withoutFsyncIf(c.ops().isEmpty())),
    DURABLE_POSITION_IS_EARLY(
            "BlackBox.durableStateSurvivesPowerLoss.2",
            "after DURABLE_APPLIED",
            "StateStore.durableApplied",
            c -> c.store().applied()),
    INSTALL_NOT_SYNCED(
            "BlackBox.durableStateSurvivesPowerLoss.3",
            "after INSTALL",
            "SnapshotInstaller.commit",
            c -> c.withoutFsyncIf(true)),
    DEFRAGMENT_NOT_SYNCED(
            "BlackBox.durableStateSurvivesPowerLoss.4",
            "after DEFRAGMENT",
            "StateStore.defragment",
            c -> c.withoutFsyncIf(true)),
    OVERWRITES_IN_PLACE(
            "BlackBox.unsyncedCommitsAreAtomicAfterPowerLoss",
            "matches no commit",
            "StorageProvider.openState",
            c -> c.proceedOn(new NaiveStorageProvider())),
    LOG_HIDES_IO_ERROR(
            "BlackBox.ioErrorIsFatal.0",
            "was acknowledged",
            "RaftLog.append",
            c -> c.on(FatalException.class, _ -> done())),
    STORE_FORGETS_IO_ERROR(
            "BlackBox.ioErrorIsFatal.1",
            "usable after",
            "StateStore.applied",
            c -> c.on(FatalException.class, _ -> LogPosition.NONE)),
    FULL_LOG_IS_FATAL(
            "BlackBox.logSurvivesFullDisk",
            "must cause NoSpace",
            "RaftLog.append",
            c -> c.on(NoSpaceException.class, _ -> fatal())),
    BATCH_SURVIVES_FAILED_PREDECESSOR(
            "BlackBox.logSurvivesFullDisk",
            "an earlier one failed",
            "RaftLog.append",
            c ->
                    c.entries().getFirst().index() > c.log().lastIndex() + 1
                            ? done()
                            : c.on(NoSpaceException.class, _ -> noSpace())),
    FULL_STORE_IS_FATAL(
            "BlackBox.stateSurvivesFullDisk",
            "must cause NoSpace",
            "StateStore.commit",
            c -> c.on(NoSpaceException.class, _ -> fatal())),
    FULL_INSTALL_IS_FATAL(
            "BlackBox.stateSurvivesFullDisk",
            "must cause NoSpace",
            "SnapshotInstaller.(put|prepare)",
            c -> c.on(NoSpaceException.class, _ -> fatal()));

    /** The hidden limits of the bugs that concern large writes. */
    private static final class Limit {
        static final int BYTES = 16 << 20;
        static final int COUNT = 65_535;
    }

    /** The suite, the test method and optionally the index of its argument, separated by dots. */
    final String test;

    /** A part of the message with which the test must fail. */
    final String failure;

    /** The SPI methods that {@link #behavior} replaces. */
    final Pattern methods;

    final Behavior behavior;

    StorageBug(String test, String failure, String methods, Behavior behavior) {
        this.test = test;
        this.failure = failure;
        this.methods = Pattern.compile(methods);
        this.behavior = behavior;
    }

    private static Object done() {
        return CompletableFuture.completedFuture(null);
    }

    private static Object fatal() {
        throw new FatalException("planted", null);
    }

    private static Object noSpace() {
        return CompletableFuture.failedFuture(new NoSpaceException("planted", null));
    }

    private static boolean onlyCommits(Call call) {
        HardState current = call.log().hardState();
        return call.entries().isEmpty()
                && call.arguments[1] instanceof HardState state
                && state.term() == current.term()
                && state.vote() == current.vote();
    }

    /** Reads a field from a file without a checksum, which the first call writes. */
    private static long unchecked(Call call, long field, byte[] payload) throws IOException {
        Path file = call.directory().resolve("field");
        if (!Files.exists(file)) {
            Files.write(
                    file,
                    ByteBuffer.allocate(8 + payload.length).putLong(field).put(payload).array());
        }
        return ByteBuffer.wrap(Files.readAllBytes(file)).getLong();
    }

    private static Object openAndLeak(Call call) throws Throwable {
        Object opened = call.proceed();
        Files.write(Files.createTempFile(call.directory(), "leak", ""), new byte[4096]);
        return opened;
    }

    private static boolean replaces(Call call) {
        return call.entries().getFirst().index() <= call.log().lastIndex();
    }

    private static WriteBatch batch(List<WriteBatch.Op> ops) {
        WriteBatch batch = new WriteBatch();
        batch.ops().addAll(ops);
        return batch;
    }

    private static Object commitInTwoSteps(Call call) throws Throwable {
        call.store()
                .commit((WriteBatch) call.arguments[0], call.store().applied(), Durability.SYNC)
                .join();
        return call.with(0, new WriteBatch());
    }

    private static Object commitInHalves(Call call) throws Throwable {
        List<WriteBatch.Op> ops = call.ops();
        int half = ops.size() / 2;
        call.store()
                .commit(batch(ops.subList(0, half)), call.store().applied(), Durability.SYNC)
                .join();
        return call.with(0, batch(ops.subList(half, ops.size())));
    }

    private static Object withOps(Call call, Predicate<WriteBatch.Op> filter) throws Throwable {
        return call.with(0, batch(call.ops().stream().filter(filter).toList()));
    }

    private static Object losePutsOnClose(Call call, Predicate<WriteBatch.Put> lost)
            throws Throwable {
        WriteBatch deletion = new WriteBatch();
        for (WriteBatch.Op op : call.ops()) {
            if (op instanceof WriteBatch.Put put && lost.test(put)) {
                deletion.delete(put.keyspace(), put.key());
            }
        }
        if (deletion.isEmpty()) return call.proceed();
        StateStore store = call.store();
        return call.damagingOnClose(
                () -> store.commit(deletion, store.applied(), Durability.SYNC).join());
    }

    /** Replaces the state with some records of a view, and closes the view. */
    private static Object rewrite(StateStore store, ReadView view, Predicate<WriteBatch.Put> kept) {
        try (view;
                SnapshotInstaller installer = store.beginInstall(view.applied())) {
            for (int id = 0; id < 256; id++) {
                Keyspace keyspace = new Keyspace(id, "");
                try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                    while (cursor.next()) {
                        var put = new WriteBatch.Put(keyspace, cursor.key(), cursor.value());
                        if (kept.test(put)) installer.put(keyspace, put.key(), put.value());
                    }
                }
            }
            installer.commit();
        }
        return null;
    }

    private static byte[] truncated(byte[] data) {
        return Arrays.copyOf(data, Math.min(data.length, Limit.BYTES));
    }

    private static List<LogEntry> truncated(List<LogEntry> entries) {
        return entries.stream()
                .map(e -> new LogEntry(e.index(), e.term(), e.type(), truncated(e.data())))
                .toList();
    }

    private static void damageLastEntry(RaftLog log) {
        long index = log.lastIndex();
        log.append(List.of(new LogEntry(index, log.term(index), 0, new byte[1])), null).join();
    }

    /** Fails the other intercepted calls that start while the given method is running. */
    private static Object failDuring(Call call, String method) throws Throwable {
        if (!call.is(method)) return call.counter().get() > 0 ? fatal() : call.proceed();
        call.counter().incrementAndGet();
        try {
            // Stands for I/O, during which another thread runs even on one core.
            LockSupport.parkNanos(100_000);
            return call.proceed();
        } finally {
            call.counter().decrementAndGet();
        }
    }

    /** Counts a call until its future completes. */
    private static Object countWhilePending(Call call) throws Throwable {
        CompletableFuture<?> future = (CompletableFuture<?>) call.proceed();
        call.counter().incrementAndGet();
        return future.thenRun(call.counter()::decrementAndGet);
    }

    /** Accepts calls only from the thread that last called the given method. */
    private static Object confine(Call call, String method) throws Throwable {
        int thread = (int) Thread.currentThread().threadId();
        if (call.is(method)) call.counter().set(thread);
        if (call.counter().get() != thread) throw new IllegalStateException("another thread");
        return call.proceed();
    }

    private static Object clearFirst(Call call) throws Throwable {
        try (SnapshotInstaller empty = call.store().beginInstall(call.store().applied())) {
            empty.commit();
        }
        return call.proceed();
    }

    private static Object commitInstall(Call call) {
        ((SnapshotInstaller) call.target).commit();
        return null;
    }

    private static Object clearInterrupt(Call call) throws Throwable {
        Thread.interrupted();
        return call.proceed();
    }

    private static Object notThreadSafe(Call call) throws Throwable {
        if (call.counter().incrementAndGet() > 1) {
            throw new IllegalStateException("concurrent call");
        }
        try {
            // Stands for I/O, during which another thread runs even on one core.
            LockSupport.parkNanos(100_000);
            return call.proceed();
        } finally {
            call.counter().decrementAndGet();
        }
    }

    /** Holds one monitor during the call, and while completing the future that it returns. */
    private static Object completeInMonitor(Call call) throws Throwable {
        synchronized (call.counter()) {
            Object result = call.proceed();
            if (!(result instanceof CompletableFuture<?> future)) return result;
            CompletableFuture<Void> locked = new CompletableFuture<>();
            future.thenRun(() -> {
                synchronized (call.counter()) {
                    locked.complete(null);
                }
            });
            return locked;
        }
    }

    private static Object openAndDelete(Call call, String file) throws Throwable {
        Files.deleteIfExists(call.directory().resolve(file));
        Object opened = call.proceed();
        Files.deleteIfExists(call.directory().resolve(file));
        return opened;
    }
}
