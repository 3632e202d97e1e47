package io.quorate.etcdutl;

import io.quorate.api.common.ByteSizes;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.Invocation;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Table;
import io.quorate.cli.terminal.Terminal;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.restore.HistoryIndex.Range;
import io.quorate.engine.backup.restore.Replay;
import io.quorate.engine.backup.restore.Verifier.Report;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Prints the results of the {@code backups} commands. */
record BackupsPrinter(Terminal terminal, OutputFormat format) {
    private static final List<String> HEADINGS =
            List.of(
                    "history",
                    "cluster id",
                    "first revision",
                    "last revision",
                    "first time",
                    "last time",
                    "content",
                    "total size");

    /**
     * Returns the printer that {@code --write-out} selects.
     *
     * @throws ExitException if the format is not supported
     */
    static BackupsPrinter of(Invocation invocation) {
        OutputFormat format = OutputFormat.of(invocation);
        if (format == OutputFormat.FIELDS || format == OutputFormat.PROTOBUF) {
            throw new ExitException(
                    ExitException.BAD_FEATURE,
                    "unsupported output format; use simple, table or json");
        }
        return new BackupsPrinter(invocation.terminal(), format);
    }

    /** Prints the restorable ranges of each history, and what is wrong with it. */
    void print(List<Report> reports) {
        if (format == OutputFormat.JSON) {
            JsonWriter json = JsonWriter.plain().beginObject().name("histories").beginArray();
            reports.forEach(report -> write(report, json));
            println(json.endArray().endObject().toString());
            return;
        }
        List<List<String>> rows = new ArrayList<>();
        for (Report report : reports) {
            if (report.ranges().isEmpty()) rows.add(row(report, List.of("-", "-", "-", "-")));
            for (Range range : report.ranges()) rows.add(row(report, cells(range)));
        }
        if (format == OutputFormat.TABLE) terminal.print(new Table(HEADINGS, rows).render());
        else rows.forEach(row -> println(String.join(", ", row)));
        for (Report report : reports) {
            report.warnings().forEach(this::warn);
            report.problems().forEach(problem -> println("Corrupt: " + problem));
        }
    }

    private static List<String> cells(Range range) {
        return List.of(
                String.valueOf(range.first().revision()),
                String.valueOf(range.lastRevision()),
                range.first().time().toString(),
                range.last().time().toString());
    }

    private static List<String> row(Report report, List<String> rangeCells) {
        History history = report.index().history();
        List<String> row = new ArrayList<>();
        row.add(history.id());
        row.add(Long.toHexString(history.clusterId()));
        row.addAll(rangeCells);
        row.add(history.encrypted() ? "encrypted" : "plaintext");
        row.add(ByteSizes.format(report.index().storedBytes()));
        return row;
    }

    private static void write(Report report, JsonWriter json) {
        History history = report.index().history();
        json.beginObject().name("id").value(history.id());
        json.name("clusterId").value(Long.toHexString(history.clusterId()));
        json.name("created").value(history.created().toString());
        json.name("encrypted").value(history.encrypted());
        json.name("snapshots").value(report.index().snapshotCount());
        json.name("sizeBytes").value(report.index().storedBytes());
        json.name("ranges").beginArray();
        for (Range range : report.ranges()) {
            json.beginObject();
            json.name("firstRevision").value(range.first().revision());
            json.name("lastRevision").value(range.lastRevision());
            json.name("firstTime").value(range.first().time().toString());
            json.name("lastTime").value(range.last().time().toString());
            json.name("firstIndex").value(range.first().index());
            json.name("lastIndex").value(range.last().index());
            json.endObject();
        }
        json.endArray().name("problems").beginArray();
        report.problems().forEach(json::value);
        json.endArray().name("warnings").beginArray();
        report.warnings().forEach(json::value);
        json.endArray();
        report.unreadable().ifPresent(problem -> json.name("unreadable").value(problem));
        json.endObject();
    }

    /** Prints what was restored. */
    void print(Replay.Summary summary, Path output) {
        summary.warnings().forEach(this::warn);
        if (format != OutputFormat.JSON) {
            println(
                    "Restored revision %d (log index %d) of history %s to %s"
                            .formatted(
                                    summary.revision(),
                                    summary.index(),
                                    summary.history().id(),
                                    output));
            return;
        }
        JsonWriter json = JsonWriter.plain().beginObject();
        json.name("history").value(summary.history().id());
        json.name("revision").value(summary.revision());
        json.name("index").value(summary.index());
        json.name("snapshotRevision").value(summary.snapshotRevision());
        json.name("replayedEntries").value(summary.replayedEntries());
        json.name("replaySeconds").value(summary.replayTime().toNanos() / 1e9);
        println(json.endObject().toString());
    }

    /** Prints an informational line, unless the output is machine-readable. */
    void note(String line) {
        if (format != OutputFormat.JSON) println(line);
    }

    void warn(String warning) {
        terminal.printlnErr(Latin1Strings.encodeUtf8("Warning: " + warning));
    }

    private void println(String line) {
        terminal.println(Latin1Strings.encodeUtf8(line));
    }
}
