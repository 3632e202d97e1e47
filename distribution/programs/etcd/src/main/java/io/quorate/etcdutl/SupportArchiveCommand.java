package io.quorate.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.Product;
import io.quorate.cli.Command;
import io.quorate.cli.Invocation;
import io.quorate.cli.SupportArchiveFile;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.support.StoppedMemberArchive;
import io.quorate.engine.service.support.RecentLog;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The {@code support-archive} command, for a member that does not respond. */
final class SupportArchiveCommand {
    /** How much of the end of a log is read. */
    private static final int MAX_LOG_BYTES = 8 << 20;

    private SupportArchiveCommand() {}

    static Command command(Installation installation) {
        return Command.leaf(
                SupportArchiveFile.USE,
                "Writes a support archive from a member's data directory and log",
                invocation -> run(invocation, installation),
                Flag.string("data-dir", "Path to the data directory"),
                Flag.string("wal-dir", "Path to the WAL directory (use --data-dir if none given)"),
                Flag.string(
                        "log-file",
                        "The member's log in JSON format (default: the journal, if the data directory is the service's)"),
                StorageFlags.PLUGINS_DIR);
    }

    private static void run(Invocation invocation, Installation installation) {
        FlagValues flags = invocation.flags();
        var file = new SupportArchiveFile(invocation);
        Path dataDir =
                SnapshotCommands.optionalPath(flags, "data-dir")
                        .orElseThrow(() -> ExitException.badArguments("--data-dir is required"));
        StorageFlags.checkPlugins(invocation, installation);
        OfflineErrors.runAndTranslate(() -> {
            var log = new RecentLog();
            Optional<Path> logFile = SnapshotCommands.optionalPath(flags, "log-file");
            byte[] text = logFile.isPresent() ? readEnd(logFile.get()) : readJournal(dataDir);
            // A collector may have put a time or a stream name before each record.
            new String(text, UTF_8)
                    .lines()
                    .map(line -> line.substring(Math.max(0, line.indexOf('{'))))
                    .forEach(log::add);
            file.write(
                    StoppedMemberArchive.write(
                            new MemberLayout(
                                    dataDir, SnapshotCommands.optionalPath(flags, "wal-dir")),
                            StorageFlags.pluginsDirectory(flags, installation),
                            log));
        });
    }

    private static byte[] readEnd(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(Math.max(0, Files.size(file) - MAX_LOG_BYTES));
            return in.readNBytes(MAX_LOG_BYTES);
        }
    }

    private static byte[] readJournal(Path dataDir) throws IOException {
        Product product = Product.CURRENT;
        if (!dataDir.toAbsolutePath().normalize().startsWith(product.dataDirectory())
                || !Files.isDirectory(Path.of("/run/systemd/system"))) {
            return new byte[0];
        }
        Process journal =
                new ProcessBuilder(
                                "journalctl",
                                "--unit=" + product.unit(),
                                "--lines=2000",
                                "--output=cat")
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        try (InputStream in = journal.getInputStream()) {
            return in.readNBytes(MAX_LOG_BYTES);
        }
    }
}
