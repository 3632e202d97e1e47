package io.quorate.etcdutl;

import static io.quorate.etcdutl.SnapshotCommands.stringFlag;

import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.engine.backup.restore.HistoryIndex;
import io.quorate.engine.backup.restore.HistoryIndex.Range;
import io.quorate.engine.backup.restore.Replay;
import io.quorate.engine.backup.restore.RestoreTarget;
import io.quorate.engine.backup.restore.Verifier.Report;
import io.quorate.engine.server.offline.OfflineBackups;
import io.quorate.engine.server.offline.RestoredMember;

import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The commands for continuous backups: {@code backups list}, {@code verify} and {@code restore}.
 */
final class BackupsCommands {
    private static final String BACKUP_SETTING = "backup-setting";
    private static final String HISTORY = "history";
    private static final String TO_REVISION = "to-revision";
    private static final String TO_TIME = "to-time";
    private static final String TO_INDEX = "to-index";
    private static final String SNAPSHOT_FILE = "snapshot-file";
    private static final int MAX_YEAR = 9999;

    private interface Task<T> {
        T run(OfflineBackups backups, PhaseProgressBar progress) throws IOException;
    }

    private final Installation installation;

    private BackupsCommands(Installation installation) {
        this.installation = installation;
    }

    static Command command(Installation installation) {
        var commands = new BackupsCommands(installation);
        Flag[] readFlags = {
            StorageFlags.decoratorFlag(installation), StorageFlags.SETTING, StorageFlags.PLUGINS_DIR
        };
        return Command.parent(
                        "backups <subcommand>",
                        "Manages continuous backups",
                        "",
                        Command.leaf(
                                "list <url>",
                                "Lists the revisions and times that can be restored",
                                RequiredArguments.exactCount(1, commands::list),
                                readFlags),
                        Command.leaf(
                                "restore <url> --data-dir {output dir} [options]",
                                "Restores a point in time to an etcd directory or a snapshot file",
                                RequiredArguments.exactCount(1, commands::restore),
                                restoreFlags(installation)),
                        Command.leaf(
                                "verify <url>",
                                "Downloads the backups and checks them for corruption",
                                RequiredArguments.exactCount(1, commands::verify),
                                readFlags))
                .withPersistentFlags(
                        Flag.of(
                                BACKUP_SETTING,
                                FlagType.STRINGS,
                                "",
                                "Backup store setting, such as s3.region=eu-west-1; may be repeated"),
                        Flag.string(HISTORY, "ID of the history to use, as shown by backups list"));
    }

    private static Flag[] restoreFlags(Installation installation) {
        List<Flag> flags = new ArrayList<>(SnapshotCommands.restoreFlags(installation));
        flags.add(
                Flag.of(
                        TO_REVISION,
                        FlagType.INT,
                        "0",
                        "Restore the last state with this revision instead of the latest state"));
        flags.add(
                Flag.string(
                        TO_TIME,
                        "Restore the state at this RFC 3339 time, such as 2026-01-31T09:30:00Z"));
        flags.add(
                Flag.of(
                        TO_INDEX,
                        FlagType.INT,
                        "0",
                        "Restore the state at this log index, as printed by the restore of another member"));
        flags.add(
                Flag.string(
                        SNAPSHOT_FILE,
                        "Write an unencrypted etcd snapshot file instead of a data directory"));
        return flags.toArray(Flag[]::new);
    }

    private void list(Invocation invocation) {
        BackupsPrinter printer = BackupsPrinter.of(invocation);
        List<HistoryIndex> histories = run(invocation, (backups, progress) -> backups.list());
        printer.print(histories.stream().map(BackupsCommands::unverifiedReport).toList());
    }

    private static Report unverifiedReport(HistoryIndex index) {
        List<Range> ranges = index.ranges();
        String id = index.history().id();
        List<String> warnings = new ArrayList<>();
        for (int i = 1; i < ranges.size(); i++) {
            warnings.add(
                    "history %s has a gap between revisions %d and %d"
                            .formatted(
                                    id,
                                    ranges.get(i - 1).lastRevision(),
                                    ranges.get(i).first().revision()));
        }
        if (ranges.isEmpty() || ranges.getLast().last().index() < index.last().index()) {
            warnings.add(
                    "history %s reached revision %d, but its end is not restorable; \"etcdutl backups verify\" shows why"
                            .formatted(id, index.last().revision()));
        }
        return new Report(index, ranges, List.of(), warnings, Optional.empty());
    }

    private void verify(Invocation invocation) {
        BackupsPrinter printer = BackupsPrinter.of(invocation);
        List<Report> reports = run(invocation, OfflineBackups::verify);
        printer.print(reports);
        List<String> failures = new ArrayList<>();
        for (Report report : reports) {
            if (!report.problems().isEmpty()) failures.add(describeCorruption(report));
            report.unreadable()
                    .ifPresent(problem ->
                            failures.add(
                                    "history %s cannot be verified completely: %s; then repeat the verification (that object is intact)"
                                            .formatted(report.index().history().id(), problem)));
        }
        if (!failures.isEmpty()) throw Etcdutl.errorExit(String.join("\n", failures));
        printer.note("No corruption found");
    }

    private static String describeCorruption(Report report) {
        String failure =
                "history %s failed verification: %s"
                        .formatted(report.index().history().id(), report.problems().getFirst());
        // What is restorable is not known until all objects can be read.
        if (report.unreadable().isPresent()) return failure;
        return failure
                + (report.ranges().isEmpty()
                        ? "; no revision is restorable"
                        : "; the last restorable revision is "
                                + report.ranges().getLast().lastRevision());
    }

    private void restore(Invocation invocation) {
        FlagValues flags = invocation.flags();
        BackupsPrinter printer = BackupsPrinter.of(invocation);
        RestoreTarget target = parseTarget(flags);
        if (flags.isSet(SNAPSHOT_FILE)) {
            Path file = snapshotFile(flags);
            Replay.Summary summary =
                    run(
                            invocation,
                            (backups, progress) -> backups.restoreToFile(target, file, progress));
            if (summary.history().encrypted()) printer.warn(file + " is not encrypted");
            printer.print(summary, file);
            return;
        }
        RestoredMember member =
                OfflineErrors.callAndTranslate(
                        () -> SnapshotCommands.restoredMember(invocation, installation));
        Replay.Summary summary =
                run(invocation, (backups, progress) -> backups.restore(target, member, progress));
        printer.print(summary, member.dataDir());
        printer.note(
                "Restore the other members with --history=%s --to-index=%d"
                        .formatted(summary.history().id(), summary.index()));
    }

    private static Path snapshotFile(FlagValues flags) {
        for (String flag : SnapshotCommands.MEMBER_FLAGS) {
            if (flags.isSet(flag)) {
                throw ExitException.badArguments(
                        "--%s does not apply to --snapshot-file; pass it to \"etcdutl snapshot restore\" instead"
                                .formatted(flag));
            }
        }
        return SnapshotCommands.optionalPath(flags, SNAPSHOT_FILE)
                .orElseThrow(() -> ExitException.badArguments("--snapshot-file must not be empty"));
    }

    /** An empty or zero target is an error, because a script's unset variable is not "latest". */
    private static RestoreTarget parseTarget(FlagValues flags) {
        if (Stream.of(TO_REVISION, TO_TIME, TO_INDEX).filter(flags::isSet).count() > 1) {
            throw ExitException.badArguments(
                    "specify only one of --to-revision, --to-time and --to-index");
        }
        if (flags.isSet(TO_REVISION)) {
            return new RestoreTarget.Revision(positive(flags, TO_REVISION));
        }
        if (flags.isSet(TO_INDEX)) return new RestoreTarget.Index(positive(flags, TO_INDEX));
        if (flags.isSet(TO_TIME)) {
            return new RestoreTarget.Time(parseTime(flags.getString(TO_TIME)));
        }
        return new RestoreTarget.Latest();
    }

    private static long positive(FlagValues flags, String name) {
        long value = flags.getLong(name);
        if (value > 0) return value;
        throw ExitException.badArguments(
                "--%s must be at least 1; omit it to restore the latest state".formatted(name));
    }

    private static Instant parseTime(String text) {
        try {
            // RFC 3339, section 5.6, allows a space instead of the T.
            OffsetDateTime time = OffsetDateTime.parse(text.replace(' ', 'T'));
            if (time.getYear() >= 0 && time.getYear() <= MAX_YEAR) return time.toInstant();
        } catch (DateTimeParseException e) {
            // Reported below.
        }
        throw ExitException.badArguments(
                "--to-time must be an RFC 3339 time with a time zone, such as 2026-01-31T09:30:00Z or 2026-01-31T10:30:00.250+01:00, got \"%s\""
                        .formatted(text));
    }

    private <T> T run(Invocation invocation, Task<T> task) {
        FlagValues flags = invocation.flags();
        var source =
                new OfflineBackups.Source(
                        Latin1Strings.decodeUtf8(invocation.arguments().getFirst()),
                        StorageFlags.groupByPlugin(
                                flags.getList(BACKUP_SETTING).stream()
                                        .map(Latin1Strings::decodeUtf8)
                                        .toList(),
                                // The entry may be a secret.
                                entry -> "--backup-setting must look like SCHEME.KEY=VALUE"),
                        flags.isSet(HISTORY)
                                ? Optional.of(stringFlag(flags, HISTORY))
                                : Optional.empty(),
                        StorageFlags.forBackups(flags, installation));
        StorageFlags.checkPlugins(invocation, installation);
        Console console = System.console();
        boolean isInteractive = console != null && console.isTerminal();
        return OfflineErrors.callAndTranslate(() -> {
            try (var backups = new OfflineBackups(source);
                    var progress = new PhaseProgressBar(invocation.terminal(), isInteractive)) {
                return task.run(backups, progress);
            }
        });
    }
}
