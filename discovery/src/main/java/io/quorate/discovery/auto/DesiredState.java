package io.quorate.discovery.auto;

import io.quorate.api.common.TextFiles;
import io.quorate.spi.discovery.DesiredMembership;
import io.quorate.spi.discovery.DesiredMembership.Restore;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.plugin.Settings;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.stream.Stream;

/** The settings that may be kept in a file, so that they can change while the members run. */
record DesiredState(int size, Optional<Restore> restore, int replicas) {
    /** The largest cluster. etcd recommends at most seven members. */
    static final int MAX_SIZE = 9;

    private static final int MAX_FILE_BYTES = 64 << 10;

    /**
     * Reads the settings.
     *
     * @return empty if there are none
     * @throws IllegalArgumentException if they are invalid
     */
    static Optional<DesiredState> read(Settings settings) {
        int size = (int) settings.getLong("size", 0, 1, MAX_SIZE);
        Optional<Restore> restore = readRestore(settings);
        int replicas = (int) settings.getLong("replicas", 0, 0, DesiredMembership.MAX_REPLICAS);
        if (size > 0) return Optional.of(new DesiredState(size, restore, replicas));
        if (replicas > 0) {
            throw new IllegalArgumentException(
                    "replicas is set without size; set both in the same place");
        }
        if (restore.isEmpty()) return Optional.empty();
        throw new IllegalArgumentException(
                "restore-id is set without size; set both in the same place");
    }

    private static Optional<Restore> readRestore(Settings settings) {
        long id = settings.getLong("restore-id", 0, 0, Long.MAX_VALUE);
        long revision = settings.getLong("restore-revision", 0, 0, Long.MAX_VALUE);
        Optional<String> emptyKey =
                Stream.of("restore-history", "restore-time")
                        .filter(key -> settings.getString(key, "absent").isEmpty())
                        .findFirst();
        Optional<String> history = nonEmpty(settings.getString("restore-history", ""));
        Optional<Instant> time =
                nonEmpty(settings.getString("restore-time", "")).map(DesiredState::parseTime);
        if (id == 0) {
            if (revision == 0 && history.isEmpty() && time.isEmpty()) return Optional.empty();
            throw new IllegalArgumentException("a restore needs a positive restore-id");
        }
        // A template whose variable is unset must not select the latest state.
        if (emptyKey.isPresent()) {
            throw new IllegalArgumentException(
                    emptyKey.get() + " is empty; give it a value, or remove it");
        }
        OptionalLong target = revision == 0 ? OptionalLong.empty() : OptionalLong.of(revision);
        return Optional.of(new Restore(id, history, target, time));
    }

    private static Optional<String> nonEmpty(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }

    private static Instant parseTime(String text) {
        try {
            Instant time = Instant.parse(text);
            // Backups count milliseconds in 64 bits.
            var _ = time.toEpochMilli();
            return time;
        } catch (DateTimeParseException | ArithmeticException e) {
            throw new IllegalArgumentException(
                    "restore-time \"%s\" is not a time such as 2026-12-01T08:30:00Z"
                            .formatted(text),
                    e);
        }
    }

    /**
     * Reads a file of {@code key=value} lines.
     *
     * @throws DiscoveryException if it is missing or invalid
     */
    static DesiredState load(Path file) {
        try {
            Map<String, String> values = parse(TextFiles.read(file, MAX_FILE_BYTES));
            var settings = new Settings("discovery auto", values);
            Optional<DesiredState> state = read(settings);
            settings.rejectUnknown();
            return state.orElseThrow(
                    () -> new IllegalArgumentException("add a line such as \"size=3\""));
        } catch (IOException e) {
            throw new DiscoveryException("cannot read %s (%s)".formatted(file, e.getMessage()), e);
        } catch (IllegalArgumentException e) {
            throw new DiscoveryException("%s is invalid: %s".formatted(file, e.getMessage()), e);
        }
    }

    private static Map<String, String> parse(String text) throws IOException {
        Map<String, String> values = new HashMap<>();
        // Properties.load passes each line to put, and would keep only the last value of a key.
        new Properties() {
            @Override
            public synchronized @Nullable Object put(Object key, Object value) {
                String stripped = ((String) value).strip();
                String previous = values.put((String) key, stripped);
                if (previous == null || previous.equals(stripped)) return previous;
                throw new IllegalArgumentException(
                        key + " is set twice, to different values; remove one of the lines");
            }
        }.load(new StringReader(text));
        return values;
    }

    /** Throws {@link DiscoveryException} if the URLs do not suit the number of replicas. */
    DesiredMembership with(List<String> peerUrls, List<String> replicaUrls) {
        if (replicas > replicaUrls.size()) {
            throw new DiscoveryException(
                    "replicas=%d needs their peer URLs; %s"
                            .formatted(replicas, ReplicaPattern.ADVICE));
        }
        if (!Collections.disjoint(peerUrls, replicaUrls)) {
            throw new DiscoveryException(
                    "a replica and a voter have the same peer URL; " + ReplicaPattern.ADVICE);
        }
        return new DesiredMembership(peerUrls, size, restore, replicaUrls, replicas);
    }
}
