package io.quorate.backend.witnessfile;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNullElse;

import io.quorate.spi.toolkit.NioFileIo;
import io.quorate.spi.witness.WitnessRecords;
import io.quorate.spi.witness.WitnessStore;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stores the Nth write of a record as the file {@code NAME.N}, which is never changed or deleted.
 * Thread-safe. Takes no locks and keeps no state.
 *
 * <p>The file is a hard link to a synced temporary file. The file server creates a link atomically,
 * and only if the name is unused, so one of the writers that expect write N creates file N + 1 (RFC
 * 1813, section 3.3.15). No client cache takes part in that decision.
 *
 * <p>A client that has cached the absence of a file may read an old version. A write that expects
 * it fails, and its link attempt evicts the cached absence, so the next read returns a later one.
 *
 * <p>A file has one line: the format version {@code 1}, the record version and the value. A record
 * version is N and a random ID, so it matches no file of a record that was deleted and recreated.
 */
final class FileWitnessStore implements WitnessStore {
    private static final Pattern VERSION = Pattern.compile("([1-9][0-9]{0,17})-[0-9a-f-]{36}");
    private static final Pattern CONTENT =
            Pattern.compile("1 (?<version>" + VERSION.pattern() + ") (?<value>.*)\n");
    private static final int MAX_FILE_BYTES = 2 * MAX_VALUE_LENGTH;

    /** The operations in which network file systems differ from local ones. Tests replace them. */
    interface Links {
        /** Unlike {@link Files#exists}, does not report a failure as absence. */
        default boolean exists(Path file) throws IOException {
            try {
                Files.readAttributes(file, BasicFileAttributes.class);
                return true;
            } catch (NoSuchFileException e) {
                return false;
            }
        }

        default void create(Path link, Path existing) throws IOException {
            Files.createLink(link, existing);
        }

        /** Waits for the file server's clock, which on Linux ticks at least every 10 ms. */
        default void awaitNextTimestamp() throws IOException {
            try {
                Thread.sleep(20);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted");
            }
        }
    }

    private final Path root;
    private final Links links;

    FileWitnessStore(Path root, Links links) {
        this.root = root;
        this.links = links;
    }

    @Override
    public Optional<Versioned> read(String name) throws IOException {
        WitnessRecords.requireValidName(name);
        // Fails if the directory is missing, and makes an NFS client revalidate its entries.
        try (var _ = Files.newDirectoryStream(root)) {
            long last = lastNumber(name);
            return last == 0 ? Optional.empty() : Optional.of(parse(file(name, last)));
        } catch (IOException e) {
            throw failure("read", name, e);
        }
    }

    /** Returns the number of a record's last file, or 0, by exponential search. */
    private long lastNumber(String name) throws IOException {
        long present = 0;
        long absent = 1;
        while (links.exists(file(name, absent))) {
            present = absent;
            absent *= 2;
        }
        while (absent - present > 1) {
            long middle = (present + absent) >>> 1;
            if (links.exists(file(name, middle))) {
                present = middle;
            } else {
                absent = middle;
            }
        }
        return present;
    }

    @Override
    public Optional<String> compareAndSet(
            String name, @Nullable String expectedVersion, String value) throws IOException {
        WitnessRecords.requireValidName(name);
        WitnessRecords.requireValidValue(value);
        long previous = 0;
        if (expectedVersion != null) {
            Matcher expected = VERSION.matcher(expectedVersion);
            if (!expected.matches()) return Optional.empty();
            previous = Long.parseLong(expected.group(1));
        }
        UUID id = UUID.randomUUID();
        String version = (previous + 1) + "-" + id;
        Path temporary = root.resolve(".tmp-" + id);
        Path file = file(name, previous + 1);
        try {
            // Comes first, so that the link fails if the share is unmounted after the comparison.
            Files.writeString(temporary, "1 " + version + " " + value + "\n", CREATE_NEW, WRITE);
            sync(temporary);
            if (expectedVersion != null && !hasVersion(file(name, previous), expectedVersion)) {
                return Optional.empty();
            }
            if (!link(file, temporary, version)) return Optional.empty();
            // SMB and FUSE clients may ignore the sync of a directory, but forward that of a file.
            sync(temporary);
            new NioFileIo().syncDirectory(root);
            // An NFSv3 client keeps its cached entries while the directory's timestamps are
            // unchanged. Deleting the temporary file a tick later is sure to change them.
            links.awaitNextTimestamp();
            return Optional.of(version);
        } catch (IOException e) {
            throw failure("write", name, e);
        } finally {
            // A file that remains is harmless, and must not hide the outcome.
            var _ = temporary.toFile().delete();
        }
    }

    /**
     * Creates a link, and returns false if another writer has taken the name. The content decides
     * after an error: NFS reports EEXIST for a retransmitted request that has succeeded, and SSHFS
     * reports EPERM for a name that is taken.
     */
    private boolean link(Path file, Path temporary, String version) throws IOException {
        try {
            links.create(file, temporary);
            return true;
        } catch (IOException e) {
            if (links.exists(file)) return parse(file).version().equals(version);
            if (e instanceof FileAlreadyExistsException) return false;
            throw new IOException(
                    "cannot create a hard link (%s); check that the share is available and supports hard links"
                            .formatted(e.getMessage()),
                    e);
        }
    }

    private boolean hasVersion(Path file, String version) throws IOException {
        return links.exists(file) && parse(file).version().equals(version);
    }

    private static Versioned parse(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            Matcher content = CONTENT.matcher(new String(in.readNBytes(MAX_FILE_BYTES), US_ASCII));
            if (content.matches() && WitnessRecords.isValue(content.group("value"))) {
                return new Versioned(content.group("value"), content.group("version"));
            }
        }
        throw new IOException(
                file + " is corrupt or has an unknown format; give both members a new directory");
    }

    private static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, WRITE)) {
            channel.force(true);
        }
    }

    private Path file(String name, long number) {
        return root.resolve(name + "." + number);
    }

    private IOException failure(String operation, String name, IOException e) {
        String reason =
                switch (e) {
                    case NoSuchFileException _ ->
                            "no such file or directory; check that the share is mounted, and create the directory on it";
                    case NotDirectoryException _ -> "not a directory; check --witness-url";
                    case AccessDeniedException _ ->
                            "permission denied; both members must be able to create files in the directory, and to read those of the other";
                    default -> requireNonNullElse(e.getMessage(), e.toString());
                };
        return new IOException(
                "cannot %s the record %s in %s: %s".formatted(operation, name, root, reason), e);
    }

    @Override
    public void close() {}
}
