package io.quorate.backend.file.wal;

import io.quorate.spi.storage.FileIo;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The ID and size of the newest segment that may hold acknowledged records. Without it, recovery
 * could not distinguish a truncated or missing newest segment from a log that ends earlier.
 *
 * <p>Both numbers are stored in the name of an empty file, {@code ID-SIZE.head}. It is renamed once
 * per segment, after the segment's header is durable and before any batch is written to the
 * segment. A rename is atomic, needs one fsync, and allocates no data block on a full disk.
 * Segments are preallocated, so a crash never changes their size.
 *
 * @param segmentId 0 while the log has no segment
 * @param segmentBytes the size of that segment's file
 */
public record WalHeadMarker(long segmentId, long segmentBytes) {
    public static final WalHeadMarker EMPTY = new WalHeadMarker(0, 0);

    private static final Pattern FILE_NAME_PATTERN =
            Pattern.compile("([0-7][0-9a-f]{15})-([0-9]{1,18})\\.head");

    /** Returns the marker with the highest segment ID, or null if the directory has none. */
    public static @Nullable WalHeadMarker find(FileIo io, Path directory) throws IOException {
        WalHeadMarker newest = null;
        for (Path path : io.list(directory)) {
            Matcher matcher = FILE_NAME_PATTERN.matcher(path.getFileName().toString());
            if (!matcher.matches()) continue;
            newest =
                    new WalHeadMarker(
                            Long.parseLong(matcher.group(1), 16), Long.parseLong(matcher.group(2)));
        }
        return newest;
    }

    /** Creates this marker, or renames the previous one to it. Durable on return. */
    public void write(FileIo io, Path directory, @Nullable WalHeadMarker previous)
            throws IOException {
        if (previous == null) io.open(path(directory), FileIo.Mode.CREATE_NEW).close();
        else io.rename(previous.path(directory), path(directory));
        io.syncDirectory(directory);
    }

    private Path path(Path directory) {
        return directory.resolve("%016x-%s.head".formatted(segmentId, segmentBytes));
    }
}
