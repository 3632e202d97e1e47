package io.quorate.benchmarks.config;

import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * Options of the {@code report} command.
 *
 * @param resultsDirectory the directory of result files
 * @param pageFile a Markdown page with table placeholders
 */
public record ReportOptions(Path resultsDirectory, Optional<Path> pageFile) {
    public static ReportOptions parse(List<String> args, Path benchmarksHome) {
        Path resultsDirectory =
                benchmarksHome.resolve("../../../docs/reference/performance").normalize();
        Optional<Path> pageFile = Optional.empty();
        Iterator<String> iterator = args.listIterator(1);
        while (iterator.hasNext()) {
            String option = iterator.next();
            if (!iterator.hasNext()) {
                throw new IllegalArgumentException(option + " requires a value");
            }
            String value = iterator.next();
            switch (option) {
                case "--from" -> resultsDirectory = Path.of(value);
                case "--into" -> pageFile = Optional.of(Path.of(value));
                default -> throw new IllegalArgumentException("unknown option " + option);
            }
        }
        return new ReportOptions(resultsDirectory, pageFile);
    }
}
