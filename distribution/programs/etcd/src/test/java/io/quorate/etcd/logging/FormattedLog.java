package io.quorate.etcd.logging;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** Captures the text that the program's {@link Log} writes, after Logback has formatted it. */
public final class FormattedLog {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final Log log = new Log(Log.newContext(), bytes);

    public Log log() {
        return log;
    }

    public String text() {
        return bytes.toString(StandardCharsets.UTF_8);
    }

    public boolean containsLine(String... parts) {
        return text().lines()
                .anyMatch(line -> {
                    for (String part : parts) if (!line.contains(part)) return false;
                    return true;
                });
    }
}
