package io.quorate.engine.service.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks the sources of all services, so that none reaches past the parts of the {@code NodeApi}.
 */
final class NarrowInterfacesTest {
    private static final Path SERVICES = Path.of("..");

    @Test
    void noServiceNamesTheNodeOrTheStateMachine() throws IOException {
        assertEquals(
                List.of(),
                filesMatching("quorate\\.engine\\.(node\\.Node|state\\.State(Reader|Writer))\\b"));
    }

    @Test
    void onlyThePipelineProposes() throws IOException {
        assertEquals(
                List.of("RequestContext.java"),
                filesMatching("\\b(kv|kv\\(\\))\\s*(\\.|::)propose\\b"));
    }

    private static List<String> filesMatching(String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        List<String> matches = new ArrayList<>();
        try (Stream<Path> files =
                Files.find(
                        SERVICES,
                        Integer.MAX_VALUE,
                        (path, _) -> path.toString().matches(".*src.main.java.*\\.java"))) {
            for (Path file : files.toList()) {
                if (pattern.matcher(Files.readString(file)).find()) {
                    matches.add(file.getFileName().toString());
                }
            }
        }
        return matches;
    }
}
