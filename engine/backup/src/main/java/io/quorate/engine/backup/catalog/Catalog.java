package io.quorate.engine.backup.catalog;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.Listing;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Lists a backup store. Nothing is downloaded or cached, and unknown names are ignored.
 * Thread-safe.
 *
 * <p>A history can have a million segments, so list them one generation at a time.
 */
public final class Catalog {
    private final BackupStore store;

    /**
     * The direct children of a generation.
     *
     * @param started whether the object that created the generation exists
     * @param manifest present if the snapshot was completed
     * @param logDirectories in index order
     */
    public record Contents(
            boolean started, Optional<ManifestName> manifest, List<LogDirectory> logDirectories) {
        /** Returns whether the generation was deleted. A store may list it nevertheless. */
        public boolean isEmpty() {
            return !started && manifest.isEmpty() && logDirectories.isEmpty();
        }
    }

    /**
     * A segment in a listing.
     *
     * @param storedBytes its size in the store
     */
    public record ListedSegment(SegmentName name, long storedBytes) {}

    public Catalog(BackupStore store) {
        this.store = store;
    }

    /** Returns the histories, oldest first. */
    public List<History> histories() throws IOException {
        return store.list("").directories().stream()
                .flatMap(name -> History.parse(name).stream())
                .sorted(History.ORDER)
                .toList();
    }

    /** Returns the generations of a history, oldest first. */
    public List<Generation> generations(History history) throws IOException {
        return store.list(history.path()).directories().stream()
                .flatMap(name -> Generation.parse(history, name).stream())
                .sorted(Generation.ORDER)
                .toList();
    }

    /** Returns the marks of a history, in the order of their times. */
    public List<SupersededMark> marks(History history) throws IOException {
        return store.list(history.path()).objects().stream()
                .flatMap(entry -> SupersededMark.parse(history, entry.name()).stream())
                .sorted(Comparator.comparing(SupersededMark::time))
                .toList();
    }

    /** Returns the direct children of a generation. */
    public Contents contents(Generation generation) throws IOException {
        Listing listing = store.list(generation.path());
        List<String> objects = listing.objects().stream().map(Listing.Entry::name).toList();
        return new Contents(
                objects.contains(Generation.START),
                objects.stream()
                        .flatMap(name -> ManifestName.parse(generation, name).stream())
                        .findFirst(),
                listing.directories().stream()
                        .flatMap(name -> LogDirectory.parse(generation, name).stream())
                        .sorted(Comparator.comparingLong(LogDirectory::firstIndex))
                        .toList());
    }

    /** Returns the segments in a directory, in {@link SegmentName#ORDER}. */
    public List<ListedSegment> segments(LogDirectory directory) throws IOException {
        List<ListedSegment> segments = new ArrayList<>();
        for (Listing.Entry entry : store.list(directory.path()).objects()) {
            SegmentName.parse(directory, entry.name())
                    .ifPresent(name -> segments.add(new ListedSegment(name, entry.size())));
        }
        segments.sort(Comparator.comparing(ListedSegment::name, SegmentName.ORDER));
        return segments;
    }

    /** Returns all segments of a generation, in {@link SegmentName#ORDER}. */
    public List<ListedSegment> segments(Generation generation) throws IOException {
        List<ListedSegment> segments = new ArrayList<>();
        for (LogDirectory directory : contents(generation).logDirectories()) {
            segments.addAll(segments(directory));
        }
        segments.sort(Comparator.comparing(ListedSegment::name, SegmentName.ORDER));
        return segments;
    }

    /** Returns the full names of the snapshot parts that exist. */
    public List<String> parts(Generation generation) throws IOException {
        String directory = generation.partsPath();
        return store.list(directory).objects().stream()
                .map(entry -> directory + "/" + entry.name())
                .toList();
    }

    /** Returns the full name of the first part that a completed snapshot lacks, if any. */
    public Optional<String> firstMissingPart(ManifestName manifest) throws IOException {
        Set<String> parts = Set.copyOf(parts(manifest.generation()));
        return LongStream.range(0, manifest.parts())
                .mapToObj(manifest.generation()::partPath)
                .filter(part -> !parts.contains(part))
                .findFirst();
    }
}
