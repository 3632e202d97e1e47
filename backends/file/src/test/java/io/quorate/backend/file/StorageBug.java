package io.quorate.backend.file;

import io.quorate.backend.file.BrokenProvider.Behavior;
import io.quorate.backend.file.BrokenProvider.Call;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.SnapshotInstaller;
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
            "Log.acceptsEntryOfMaximumBatchSize",
            "lengths differ",
            "RaftLog.append",
            c -> c.with(0, List.of(new LogEntry(1, 1, 1, new byte[1])))),
    LOG_SIZE_IS_ZERO("Log.sizeOnDiskCoversEntries", "size on disk", "RaftLog.sizeOnDisk", _ -> 0L),
    LOG_USABLE_AFTER_CLOSE(
            "Log.rejectsCallsAfterClose",
            "nothing was thrown",
            "RaftLog.compact",
            c -> c.on(ClosedException.class, _ -> null)),
    LOG_READS_RACE(
            "Log.supportsConcurrentReadsDuringAppendsAndCompaction",
            "concurrent call",
            "RaftLog.read",
            StorageBug::notThreadSafe),
    LOG_CLEARS_INTERRUPT(
            "Log.appendAndReadSucceedOnInterruptedThread",
            "expected: <true>",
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
            "State.acceptsBatchOfAdvertisedSize",
            "null",
            "StateStore.commit",
            c -> c.with(0, batch(c.ops().subList(0, 1)))),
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
            "State.commitAndReadSucceedOnInterruptedThread",
            "expected: <true>",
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
