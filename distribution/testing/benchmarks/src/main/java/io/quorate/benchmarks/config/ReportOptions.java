package io.quorate.benchmarks.config;

import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * What to make of results.
 *
 * @param from the folder of results
 * @param into a page with places for tables
 */
public record ReportOptions(Path from, Optional<Path> into) {
    public static ReportOptions parse(List<String> args, Path home) {
        Path from = home.resolve("../../../docs/reference/performance").normalize();
        Optional<Path> into = Optional.empty();
        Iterator<String> iterator = args.listIterator(1);
        while (iterator.hasNext()) {
            String option = iterator.next();
            if (!iterator.hasNext()) throw new IllegalArgumentException(option + " needs a value");
            String value = iterator.next();
            switch (option) {
                case "--from" -> from = Path.of(value);
                case "--into" -> into = Optional.of(Path.of(value));
                default -> throw new IllegalArgumentException("no option " + option);
            }
        }
        return new ReportOptions(from, into);
    }
}
