package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

class LogFieldsTest {
    @Test
    void plainBackendPrintsTheFieldsOnOneLineWithoutCredentials() {
        List<String> lines = new ArrayList<>();
        Logger backend = Logger.getLogger(LogFieldsTest.class.getName());
        backend.setFilter(record -> !lines.add(new SimpleFormatter().formatMessage(record)));
        var error = new IOException("a\nb", new IOException("cause"));
        var fields = LogFields.of("url", "http://user:secret@host", "n", 1000, "error", error);

        LogFields.logger(backend.getName()).log(System.Logger.Level.ERROR, "it's {x}", fields);

        assertEquals(
                List.of(
                        "it's {x} {url=http://***@host, n=1000, error=java.io.IOException: a b: java.io.IOException: cause}"),
                lines);
        backend.setFilter(null);
    }
}
