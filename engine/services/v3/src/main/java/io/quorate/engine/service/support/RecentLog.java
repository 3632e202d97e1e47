package io.quorate.engine.service.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The last lines of a log in JSON format, without the debug level. Warnings and errors have their
 * own space, so that other lines cannot displace them. The lines are as they were logged, and must
 * pass {@link LogScrubber} before they leave the process. Thread-safe.
 */
public final class RecentLog extends OutputStream {
    /** The log of {@code bin/etcd}. It stays empty in an application. */
    public static final RecentLog PROCESS = new RecentLog();

    private static final int MAX_CHARS = 128 << 10;
    private static final int MAX_LINE_CHARS = 32 << 10;

    // Guarded by this.
    private final Lines info = new Lines();
    private final Lines problems = new Lines();
    private long lineCount;

    private record Line(long number, String text) {}

    private static final class Lines {
        final ArrayDeque<Line> lines = new ArrayDeque<>();
        int chars;

        void add(Line line) {
            lines.add(line);
            chars += line.text.length();
            while (chars > MAX_CHARS) chars -= lines.remove().text.length();
        }
    }

    /** Adds one whole line. */
    @Override
    public void write(byte[] line, int offset, int length) {
        add(new String(line, offset, length, UTF_8).strip());
    }

    @Override
    public void write(int b) {
        throw new UnsupportedOperationException("write whole lines");
    }

    /** Adds a line, unless it is very long. */
    public synchronized void add(String line) {
        if (line.length() > MAX_LINE_CHARS || line.startsWith("{\"level\":\"debug\"")) return;
        (line.startsWith("{\"level\":\"info\"") ? info : problems).add(new Line(lineCount++, line));
    }

    /** Returns the lines without client data and secrets, the oldest first. */
    public List<String> scrubbed() {
        List<Line> all;
        synchronized (this) {
            all = Stream.concat(info.lines.stream(), problems.lines.stream()).toList();
        }
        return all.stream()
                .sorted(Comparator.comparingLong(Line::number))
                .flatMap(line -> LogScrubber.scrub(line.text).stream())
                .toList();
    }
}
