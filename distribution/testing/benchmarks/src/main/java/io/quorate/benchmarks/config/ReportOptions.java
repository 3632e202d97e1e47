package io.quorate.benchmarks.config;

import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * Options of the {@code report} command.
 *
 * @param from the directory of result files
 * @param into a Markdown page with table placeholders
 */
public record ReportOptions(Path from, Optional<Path> into) {
    public static ReportOptions parse(List<String> args, Path home) {
        Path from = home.resolve("../../../docs/reference/performance").normalize();
        Optional<Path> into = Optional.empty();
        Iterator<String> iterator = args.listIterator(1);
        while (iterator.hasNext()) {
            String option = iterator.next();
            if (!iterator.hasNext()) {
                throw new IllegalArgumentException(option + " requires a value");
            }
            String value = iterator.next();
            switch (option) {
                case "--from" -> from = Path.of(value);
                case "--into" -> into = Optional.of(Path.of(value));
                default -> throw new IllegalArgumentException("unknown option " + option);
            }
        }
        return new ReportOptions(from, into);
    }
}
