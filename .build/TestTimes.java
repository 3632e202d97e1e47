import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reports test durations. {@code TestTimes DIR} reads the Surefire and Failsafe reports under DIR,
 * and prints the elapsed time of each module and of the slowest classes.
 */
public final class TestTimes {
    private static final int CLASSES_SHOWN = 40;
    private static final Pattern SUITE = Pattern.compile("<testsuite [^>]*?\\btime=\"([\\d.,]+)\"");
    private static final Pattern REPORT = Pattern.compile("TEST-.*?([^.]+)\\.xml");

    /** The time of one test class, or the sum for a module. */
    private record Timing(String module, String name, double seconds) {
        Timing plus(Timing other) {
            return new Timing(module, name, seconds + other.seconds);
        }
    }

    public static void main(String[] args) throws IOException {
        Path base = Path.of(args[0]);
        List<Timing> classes = new ArrayList<>();
        Files.walkFileTree(
                base,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes attrs) {
                        // Projects that end-to-end tests build have their own reports.
                        return dir.endsWith("target/members")
                                ? FileVisitResult.SKIP_SUBTREE
                                : FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attrs)
                            throws IOException {
                        Matcher name = REPORT.matcher(file.getFileName().toString());
                        if (name.matches()) {
                            // MODULE/target/surefire-reports/FILE, or failsafe-reports
                            String module = base.relativize(file).toString().split("/target/")[0];
                            classes.add(new Timing(module, name.group(1), seconds(file)));
                        }
                        return FileVisitResult.CONTINUE;
                    }
                });
        Map<String, Timing> modules = new TreeMap<>();
        for (Timing timing : classes) {
            modules.merge(
                    timing.module, new Timing(timing.module, "", timing.seconds), Timing::plus);
        }
        print("module", modules.values().stream().toList(), Integer.MAX_VALUE);
        System.out.println();
        print("class", classes, CLASSES_SHOWN);
    }

    private static double seconds(Path report) throws IOException {
        Matcher suite = SUITE.matcher(Files.readString(report));
        return suite.find() ? Double.parseDouble(suite.group(1).replace(",", "")) : 0;
    }

    private static void print(String kind, List<Timing> timings, int maxRows) {
        System.out.printf("%-64s %8s%n", kind, "seconds");
        timings.stream()
                .sorted(Comparator.comparingDouble(Timing::seconds).reversed())
                .limit(maxRows)
                .forEach(timing ->
                        System.out.printf(
                                "%-64s %8.1f%n",
                                (timing.module + " " + timing.name).strip(), timing.seconds));
    }
}
