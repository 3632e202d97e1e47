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
 * Reports test durations. {@code TestTimes DIR [SAMPLES]} reads the Surefire and Failsafe reports
 * under DIR, and prints each module and the slowest classes with their elapsed time, their CPU time
 * and the share of idle CPU.
 *
 * <p>SAMPLES has about one line per second, {@code MILLIS BUSY}: the wall-clock time, and the
 * cumulative busy time of all processors, both in milliseconds. {@code .ci/run} writes it. Without
 * it, the CPU columns are meaningless.
 */
public final class TestTimes {
    private static final int CLASSES_SHOWN = 40;
    private static final Pattern SUITE = Pattern.compile("<testsuite [^>]*?\\btime=\"([\\d.,]+)\"");
    private static final Pattern REPORT = Pattern.compile("TEST-.*?([^.]+)\\.xml");

    /** The times of one test class, or their sum for a module. */
    private record Timing(String module, String name, double seconds, double busySeconds) {
        Timing plus(Timing other) {
            return new Timing(
                    module, name, seconds + other.seconds, busySeconds + other.busySeconds);
        }
    }

    public static void main(String[] args) throws IOException {
        Path base = Path.of(args[0]);
        TreeMap<Long, Long> busySamples =
                args.length > 1 ? samples(Path.of(args[1])) : new TreeMap<>();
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
                            classes.add(
                                    parseReport(
                                            module,
                                            name.group(1),
                                            Files.readString(file),
                                            attrs.lastModifiedTime().toMillis(),
                                            busySamples));
                        }
                        return FileVisitResult.CONTINUE;
                    }
                });
        Map<String, Timing> modules = new TreeMap<>();
        for (Timing timing : classes) {
            modules.merge(
                    timing.module,
                    new Timing(timing.module, "", timing.seconds, timing.busySeconds),
                    Timing::plus);
        }
        print("module", modules.values().stream().toList(), Integer.MAX_VALUE);
        System.out.println();
        print("class", classes, CLASSES_SHOWN);
    }

    private static Timing parseReport(
            String module, String name, String xml, long end, TreeMap<Long, Long> busySamples) {
        Matcher suite = SUITE.matcher(xml);
        if (!suite.find()) return new Timing(module, name, 0, 0);
        double seconds = Double.parseDouble(suite.group(1).replace(",", ""));
        long start = end - (long) (seconds * 1000);
        return new Timing(
                module,
                name,
                seconds,
                (busyAt(busySamples, end) - busyAt(busySamples, start)) / 1000);
    }

    /** Returns the cumulative busy milliseconds at a time, interpolated between samples. */
    private static double busyAt(TreeMap<Long, Long> busySamples, long time) {
        Map.Entry<Long, Long> before = busySamples.floorEntry(time);
        Map.Entry<Long, Long> after = busySamples.ceilingEntry(time);
        if (before == null || after == null) return 0;
        if (before.equals(after)) return before.getValue();
        double fraction = (double) (time - before.getKey()) / (after.getKey() - before.getKey());
        return before.getValue() + fraction * (after.getValue() - before.getValue());
    }

    private static TreeMap<Long, Long> samples(Path file) throws IOException {
        TreeMap<Long, Long> samples = new TreeMap<>();
        for (String line : Files.readAllLines(file)) {
            String[] parts = line.split(" ");
            if (parts.length == 2) samples.put(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
        }
        return samples;
    }

    private static void print(String kind, List<Timing> timings, int maxRows) {
        System.out.printf("%-64s %8s %8s %8s%n", kind, "seconds", "CPU", "idle");
        int processors = Runtime.getRuntime().availableProcessors();
        timings.stream()
                .sorted(Comparator.comparingDouble(Timing::seconds).reversed())
                .limit(maxRows)
                .forEach(timing ->
                        System.out.printf(
                                "%-64s %8.1f %8.1f %7.0f%%%n",
                                timing.name.isEmpty()
                                        ? timing.module
                                        : timing.module + " " + timing.name,
                                timing.seconds,
                                timing.busySeconds,
                                timing.seconds == 0
                                        ? 0
                                        : 100
                                                * Math.max(
                                                        0,
                                                        1
                                                                - timing.busySeconds
                                                                        / processors
                                                                        / timing.seconds)));
    }
}
