package io.quorate.spi.backup;

import io.quorate.spi.plugin.Stable;

import java.util.Comparator;
import java.util.List;

/**
 * The direct children of a directory. Names are relative to that directory, so they contain no
 * slash. Immutable.
 *
 * @param objects the objects, sorted by name
 * @param directories the names of the subdirectories, sorted
 */
@Stable(since = "1.0")
public record Listing(List<Entry> objects, List<String> directories) {
    /** Creates a listing from children in any order. */
    public Listing {
        objects = objects.stream().sorted(Comparator.comparing(Entry::name)).toList();
        directories = directories.stream().distinct().sorted().toList();
    }

    /**
     * An object in a listing.
     *
     * @param name the last segment of its name
     * @param size the length of its content, in bytes
     */
    public record Entry(String name, long size) {}
}
