package io.quorate.engine.service.policy;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.RotatingFile;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditRecord;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;

/**
 * Writes the audit log to a rotating file, one JSON line per request. The file is not synced: a
 * record reaches the page cache shortly after its request completes.
 */
public final class FileAuditListener implements AuditListener {
    private final RotatingFile file;
    private final InstantSource clock;

    /** Whether a failed write may have left an incomplete line at the end of the file. */
    private boolean mayHavePartialLine;

    /**
     * Opens the file for appending, creating it if necessary.
     *
     * @throws IOException if the file is not writable
     */
    public FileAuditListener(Path path, RotatingFile.RotationConfig rotation, InstantSource clock)
            throws IOException {
        this.clock = clock;
        this.file =
                new RotatingFile(
                        path,
                        rotation,
                        clock,
                        task -> MemberScope.daemonThread("audit-rotation-cleanup").start(task));
    }

    @Override
    public void record(List<AuditRecord> records, long dropped) throws IOException {
        ByteArrayOutputStream lines = new ByteArrayOutputStream(records.size() * 256);
        if (mayHavePartialLine) lines.write('\n');
        if (dropped > 0) appendLine(lines, gapRecord(dropped));
        for (AuditRecord record : records) appendLine(lines, record.toJson());
        mayHavePartialLine = true;
        file.write(lines.toByteArray());
        mayHavePartialLine = false;
    }

    /** Returns the line that marks a gap of dropped records at this position. */
    private String gapRecord(long dropped) {
        return JsonWriter.plain()
                .beginObject()
                .name("time")
                .value(clock.instant().toString())
                .name("dropped_records")
                .value(dropped)
                .endObject()
                .toString();
    }

    private static void appendLine(ByteArrayOutputStream lines, String line) {
        lines.writeBytes(line.getBytes(StandardCharsets.UTF_8));
        lines.write('\n');
    }

    @Override
    public void close() {
        try {
            file.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
