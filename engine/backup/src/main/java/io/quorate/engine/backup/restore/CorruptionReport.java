package io.quorate.engine.backup.restore;

import java.util.ArrayList;
import java.util.List;

/** Collects the first few descriptions of corruption, and counts the others. Not thread-safe. */
final class CorruptionReport {
    private final int limit;
    private final List<String> messages = new ArrayList<>();
    private long omitted;

    CorruptionReport(int limit) {
        this.limit = limit;
    }

    void add(String message) {
        if (messages.contains(message)) return;
        if (messages.size() < limit) messages.add(message);
        else omitted++;
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }

    List<String> toList() {
        List<String> all = new ArrayList<>(messages);
        if (omitted > 0) all.add("and " + omitted + " more");
        return all;
    }
}
