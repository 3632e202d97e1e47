package io.quorate.engine.service.support;

import io.quorate.engine.node.config.ServerVersion;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A ZIP file with a summary, and then a directory for each member. Not thread-safe. */
public final class SupportArchive {
    /** The first entry. */
    public static final String SUMMARY = "summary.txt";

    private static final int MAX_NAME_CHARS = 64;

    private final Map<String, String> files = new LinkedHashMap<>();
    private final List<String> members = new ArrayList<>();

    /** The members that report each problem. Many problems are seen by all of them. */
    private final Map<String, List<String>> reportersByWarning = new LinkedHashMap<>();

    /**
     * Adds a member's files.
     *
     * @param name any text; it is made safe for a path
     */
    public SupportArchive add(String name, MemberReport report) {
        String safeName = name.replaceAll("[^\\w.-]|^\\.", "_");
        safeName = safeName.substring(0, Math.min(safeName.length(), MAX_NAME_CHARS));
        while (members.contains(safeName)) safeName = safeName.concat("_");
        members.add(safeName);
        files.putAll(report.files("members/" + safeName + "/"));
        for (String warning : report.lines(MemberReport.Part.WARNINGS)) {
            reportersByWarning.computeIfAbsent(warning, _ -> new ArrayList<>()).add(safeName);
        }
        return this;
    }

    /** Returns the bytes of the file. */
    public byte[] toZip(Instant time) {
        var summary = new StringBuilder();
        summary.append(reportersByWarning.isEmpty() ? "No problem was found.\n" : "Problems:\n");
        reportersByWarning.forEach((warning, reporters) ->
                summary.append("- %s: %s\n".formatted(String.join(", ", reporters), warning)));
        summary.append(
                "\nWritten at %s by %s, for the members %s.\n"
                        .formatted(
                                time.truncatedTo(ChronoUnit.SECONDS),
                                ServerVersion.describeProduct(),
                                String.join(", ", members)));
        Map<String, String> all = new LinkedHashMap<>(Map.of(SUMMARY, summary.toString()));
        all.putAll(files);
        return MemberReport.zip(all);
    }
}
