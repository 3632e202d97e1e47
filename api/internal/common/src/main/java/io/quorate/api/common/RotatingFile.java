package io.quorate.api.common;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

/**
 * A log file with size-based rotation. Backups are kept in the same directory as {@code
 * NAME-2026-01-31T23-59-59.999.EXT}, optionally with {@code .gz}, as in etcd. Excess and expired
 * backups are deleted after each rotation.
 *
 * <p>Not thread-safe. Cleanup runs on an executor.
 */
public final class RotatingFile extends OutputStream {
    private static final DateTimeFormatter TIMESTAMP_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS", Locale.ROOT);
    private static final String GZIP_SUFFIX = ".gz";

    private final Path file;
    private final RotationConfig config;
    private final InstantSource clock;
    private final Executor cleanupExecutor;
    private OutputStream out;
    private long size;

    /**
     * The rotation settings.
     *
     * @param maxSizeBytes the maximum file size; a line is never split
     * @param maxAgeDays the maximum age of backups; 0 for no limit
     * @param maxBackups the maximum number of backups; 0 for no limit
     * @param localTime whether backup names use local time instead of UTC
     * @param compress whether backups are compressed with gzip
     */
    public record RotationConfig(
            long maxSizeBytes,
            int maxAgeDays,
            int maxBackups,
            boolean localTime,
            boolean compress) {
        private static final int DEFAULT_MAX_SIZE_MEGABYTES = 100;

        /**
         * Parses etcd's JSON configuration, ignoring unknown keys.
         *
         * @throws IllegalArgumentException with etcd's message, if the configuration is invalid
         */
        public static RotationConfig parse(String json) {
            Object document;
            try {
                document = JsonReader.parse(json);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        "improperly formatted log rotation config: " + e.getMessage(), e);
            }
            if (!(document instanceof Map<?, ?> fields)) {
                throw new IllegalArgumentException("invalid log rotation config: not an object");
            }
            int megabytes = intField(fields, "maxsize");
            return new RotationConfig(
                    (megabytes == 0 ? DEFAULT_MAX_SIZE_MEGABYTES : megabytes) * (1L << 20),
                    intField(fields, "maxage"),
                    intField(fields, "maxbackups"),
                    booleanField(fields, "localtime"),
                    booleanField(fields, "compress"));
        }

        private static int intField(Map<?, ?> fields, String name) {
            return switch (findFieldIgnoringCase(fields, name)) {
                case null -> 0;
                case Double number when number >= 0 && number == number.intValue() ->
                        number.intValue();
                default -> throw invalidField(name, "a non-negative integer");
            };
        }

        private static boolean booleanField(Map<?, ?> fields, String name) {
            return switch (findFieldIgnoringCase(fields, name)) {
                case null -> false;
                case Boolean bool -> bool;
                default -> throw invalidField(name, "true or false");
            };
        }

        private static @Nullable Object findFieldIgnoringCase(Map<?, ?> fields, String name) {
            for (Map.Entry<?, ?> field : fields.entrySet()) {
                if (name.equalsIgnoreCase(String.valueOf(field.getKey()))) return field.getValue();
            }
            return null;
        }

        private static IllegalArgumentException invalidField(String name, String expected) {
            return new IllegalArgumentException(
                    "invalid log rotation config: \"" + name + "\" must be " + expected);
        }
    }

    /**
     * Opens the file for appending, creating it if necessary.
     *
     * @param cleanupExecutor deletes and compresses backups in the background
     * @throws IOException if the file cannot be written or its directory cannot be created
     */
    public RotatingFile(
            Path file, RotationConfig config, InstantSource clock, Executor cleanupExecutor)
            throws IOException {
        this.file = file.toAbsolutePath();
        this.config = config;
        this.clock = clock;
        this.cleanupExecutor = cleanupExecutor;
        Files.createDirectories(this.file.getParent());
        open();
        cleanupExecutor.execute(this::cleanUpBackups);
    }

    private void open() throws IOException {
        out = openForAppend(file);
        size = Files.size(file);
    }

    /**
     * Opens a file for appending. A new file is readable only by its owner, because logs contain
     * user names and keys.
     */
    private static OutputStream openForAppend(Path path) throws IOException {
        if (Files.notExists(path, LinkOption.NOFOLLOW_LINKS)) {
            Files.createFile(path, Platform.ownerOnlyFile());
        }
        return Files.newOutputStream(path, CREATE, APPEND);
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] line, int offset, int length) throws IOException {
        if (size > 0 && size + length > config.maxSizeBytes) rotate();
        out.write(line, offset, length);
        size += length;
    }

    /**
     * Rotates the file. If it cannot be renamed, writing continues, because keeping log lines
     * matters more than the size limit.
     */
    private void rotate() throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            // A pipe or a device, such as /dev/stdout, is never rotated.
            size = 0;
            return;
        }
        out.close();
        try {
            Files.move(file, nextBackupPath());
        } catch (IOException e) {
            // The next write retries.
        }
        open();
        cleanupExecutor.execute(this::cleanUpBackups);
    }

    private Path nextBackupPath() {
        ZoneId zone = config.localTime ? ZoneId.systemDefault() : ZoneOffset.UTC;
        Instant now = clock.instant();
        while (true) {
            Path backupPath =
                    file.resolveSibling(
                            backupPrefix()
                                    + TIMESTAMP_FORMAT.format(now.atZone(zone))
                                    + extension());
            if (!Files.exists(backupPath)) return backupPath;
            now = now.plusMillis(1);
        }
    }

    private String backupPrefix() {
        String name = file.getFileName().toString();
        return name.substring(0, name.length() - extension().length()) + "-";
    }

    /** Returns the file extension, including the dot. */
    private String extension() {
        String name = file.getFileName().toString();
        int dot = name.lastIndexOf('.');
        return dot < 0 ? "" : name.substring(dot);
    }

    /** A backup file. A compressed backup may coexist with its uncompressed source. */
    private record Backup(Path path, LocalDateTime timestamp, boolean compressed) {}

    private synchronized void cleanUpBackups() {
        try {
            Set<LocalDateTime> seenTimestamps = new HashSet<>();
            ZoneId zone = config.localTime ? ZoneId.systemDefault() : ZoneOffset.UTC;
            LocalDateTime cutoff =
                    LocalDateTime.ofInstant(
                            clock.instant().minus(Duration.ofDays(config.maxAgeDays)), zone);
            for (Backup backup : listBackups()) {
                seenTimestamps.add(backup.timestamp);
                boolean tooMany =
                        config.maxBackups > 0 && seenTimestamps.size() > config.maxBackups;
                boolean tooOld = config.maxAgeDays > 0 && backup.timestamp.isBefore(cutoff);
                if (tooMany || tooOld) {
                    Files.deleteIfExists(backup.path);
                } else if (config.compress && !backup.compressed) {
                    compress(backup.path);
                }
            }
        } catch (IOException e) {
            // The next rotation retries. The failure cannot be logged, because the log is being
            // written concurrently.
        }
    }

    /** Returns the backups, newest first. */
    private List<Backup> listBackups() throws IOException {
        List<Backup> backups = new ArrayList<>();
        try (Stream<Path> files = Files.list(file.getParent())) {
            files.forEach(path -> parseBackup(path).ifPresent(backups::add));
        }
        backups.sort(Comparator.comparing(Backup::timestamp).reversed());
        return backups;
    }

    private Optional<Backup> parseBackup(Path path) {
        String name = path.getFileName().toString();
        boolean compressed = name.endsWith(GZIP_SUFFIX);
        String uncompressedName =
                compressed ? name.substring(0, name.length() - GZIP_SUFFIX.length()) : name;
        boolean nameMatches =
                uncompressedName.startsWith(backupPrefix())
                        && uncompressedName.endsWith(extension());
        if (!nameMatches
                || uncompressedName.length() < backupPrefix().length() + extension().length()) {
            return Optional.empty();
        }
        String timestamp =
                uncompressedName.substring(
                        backupPrefix().length(), uncompressedName.length() - extension().length());
        try {
            return Optional.of(
                    new Backup(path, LocalDateTime.parse(timestamp, TIMESTAMP_FORMAT), compressed));
        } catch (DateTimeParseException notABackup) {
            return Optional.empty();
        }
    }

    private static void compress(Path path) throws IOException {
        Path target = path.resolveSibling(path.getFileName() + GZIP_SUFFIX);
        Files.deleteIfExists(target);
        try (InputStream in = Files.newInputStream(path);
                OutputStream gzip = new GZIPOutputStream(openForAppend(target))) {
            in.transferTo(gzip);
        }
        Files.delete(path);
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
