package io.quorate.engine.server.support;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.FileErrors;
import io.quorate.api.common.JsonReader;
import io.quorate.api.common.Redaction;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.service.support.HealthWarning;
import io.quorate.engine.service.support.MemberReport;
import io.quorate.engine.service.support.MemberReport.Part;
import io.quorate.engine.service.support.ProcessReport;
import io.quorate.engine.service.support.RecentLog;
import io.quorate.engine.service.support.SupportArchive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Writes a support archive from the files and the log of a member that does not respond. */
public final class StoppedMemberArchive {
    private StoppedMemberArchive() {}

    /**
     * Returns the archive as a ZIP file. Changes nothing.
     *
     * @throws ConfigException if the data directory cannot be read
     */
    public static byte[] write(
            MemberLayout layout, Optional<Path> pluginsDirectory, RecentLog log) {
        try {
            Files.newDirectoryStream(layout.dataDir()).close();
        } catch (IOException e) {
            throw new ConfigException(
                    "cannot read %s: %s; check --data-dir, and run this as root or as the member's user"
                            .formatted(layout.dataDir(), FileErrors.reason(e)),
                    e);
        }
        var report = new MemberReport();
        List<String> lines = log.scrubbed();
        List<Map<?, ?>> records =
                lines.stream()
                        .<Map<?, ?>>map(line -> (Map<?, ?>) requireNonNull(JsonReader.parse(line)))
                        .toList();
        if (!Files.isDirectory(layout.memberDir())) {
            report.add(
                    Part.WARNINGS,
                    layout.dataDir()
                            + " has no member's data. Check the path, and that its volume is mounted.");
        }
        report.add(Part.WARNINGS, describeEnd(records));
        long freeBytes = layout.dataDir().toFile().getUsableSpace();
        if (freeBytes < HealthWarning.LOW_SPACE_BYTES) {
            report.add(
                    Part.WARNINGS,
                    "This member has only %d MiB of free disk space.".formatted(freeBytes >> 20));
        }
        report.add(Part.VERSIONS, ProcessReport.versionLines()).add(Part.LOG, lines);
        DiskReport.addTo(report, layout);
        try {
            ConfigurationReport.addPlugins(PluginRegistry.load(pluginsDirectory), report);
        } catch (ConfigException e) {
            report.add(Part.WARNINGS, "The plugins cannot be loaded: " + e.getMessage());
        }
        return new SupportArchive().add(memberName(records), report).toZip(Instant.now());
    }

    /** A member logs its name together with its data directory. */
    private static String memberName(List<Map<?, ?>> records) {
        for (Map<?, ?> record : records.reversed()) {
            if (record.containsKey("data-dir")
                    && record.get("name") instanceof String name
                    && !name.equals(Redaction.MASK)) {
                return name;
            }
        }
        return "local";
    }

    /** A member that exits by itself logs the cause last. Any other last line would mislead. */
    private static String describeEnd(List<Map<?, ?>> records) {
        if (records.isEmpty()) {
            return "This archive has no log lines. Pass --log-file with the member's log in JSON format.";
        }
        Map<?, ?> last = records.getLast();
        if ("info".equals(last.get("level")) || "warn".equals(last.get("level"))) {
            return "This member's log ends at %s without an error. The member is running or frozen, or it was stopped or killed, for example by the kernel for lack of memory."
                    .formatted(last.get("ts"));
        }
        String error = last.get("error") instanceof String text ? ": " + text : "";
        return "This member's log ends at %s with the error \"%s\"%s"
                .formatted(last.get("ts"), last.get("msg"), error.replace('\n', ' '));
    }
}
