package io.quorate.spi.loader;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

class SharedModuleTest {
    @Test
    void guideListsExactlyTheSharedModules() throws IOException {
        assertEquals(names(SharedModule.FOR_ALL_PLUGINS), published("## What a plugin sees"));
        assertEquals(names(SharedModule.FOR_SERVICE_PLUGINS), published("### Service plugins"));
    }

    private static List<String> names(List<SharedModule> modules) {
        return modules.stream().map(SharedModule::name).sorted().toList();
    }

    /** Returns the names in the first column of the table below a heading. */
    private static List<String> published(String heading) throws IOException {
        return Files.readAllLines(Path.of("../../docs/extending/libraries.md")).stream()
                .dropWhile(line -> !line.equals(heading))
                .dropWhile(line -> !line.startsWith("| `"))
                .takeWhile(line -> line.startsWith("| `"))
                .flatMap(line -> Stream.of(line.split("\\|")[1].replaceAll("[` ]", "").split(",")))
                .sorted()
                .toList();
    }
}
