package io.quorate.benchmarks.config;

import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.workload.Workload;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A scenario and its options, validated on construction. */
public final class BenchmarkOptions {
    /** The scenarios, with their individual defaults. */
    public enum Scenario {
        COMPARE(5, 3, 10_000, 1, 1),
        PRODUCTION(3, 3, 60_000, 3, 1),
        LOAD(3, 1, 10_000, 5, 10),
        FAILOVER(1, 3, 10_000, 2, 1),
        OVERLOAD(1, 3, 1_000_000, 1, 600),
        SCALE(3, 1, 1_000_000, 1, 1200),
        LIGHT(3, 3, 1000, 0, 8),
        FOOTPRINT(3, 3, 2000, 0, 200),
        LATENCY(3, 3, 1000, 0, 10);

        private final int rounds;
        private final int members;
        private final int keys;
        private final int warmUpSeconds;
        private final int durationSeconds;

        Scenario(int rounds, int members, int keys, int warmUpSeconds, int durationSeconds) {
            this.rounds = rounds;
            this.members = members;
            this.keys = keys;
            this.warmUpSeconds = warmUpSeconds;
            this.durationSeconds = durationSeconds;
        }
    }

    /** A server binary and its name in the results. */
    public record Server(String name, Path executable) {}

    /** The members that receive requests. */
    public enum Target {
        ALL,
        LEADER
    }

    /** The phases of {@code scale}, which its Go program defines. */
    public enum Phase {
        LOAD,
        KILL,
        TERM,
        COLD,
        READ,
        LIST,
        COMPACT,
        SNAPSHOT,
        JOIN,
        LEASES,
        WATCHERS,
        CHURN,
        REPLACE,
        RESUME_KEY,
        RESUME_PREFIX,
        RESUME_WIDE,
        RESUME_COMPACT
    }

    private final Scenario scenario;
    private final List<String> args;
    private final Map<String, List<String>> valuesByOption = new LinkedHashMap<>();
    private final List<Server> servers;
    private final List<LoadProfile> profiles = new ArrayList<>();
    private final List<Workload> workloads;
    private final List<Phase> phases;
    private final int members;
    private final int keys;
    private final Target target;
    private final Duration warmUp;
    private final int warmUpRequests;
    private final Duration duration;
    private final int rounds;
    private final int kills;
    private final int historyMegabytes;
    private final Duration compactionInterval;
    private final List<Integer> roundTripMillis;
    private final List<Integer> fsyncDelayMillis;

    private static final List<String> KNOWN_OPTIONS =
            List.of(
                    "--server",
                    "--server-flag",
                    "--first-server-flag",
                    "--tls",
                    "--workloads",
                    "--connections",
                    "--clients",
                    "--value-bytes",
                    "--keys",
                    "--rate",
                    "--members",
                    "--target",
                    "--warm-up",
                    "--warm-up-requests",
                    "--duration",
                    "--rounds",
                    "--kills",
                    "--phases",
                    "--history-mb",
                    "--compaction-interval",
                    "--rtt-ms",
                    "--fsync-ms",
                    "--dir",
                    "--publish",
                    "--json");

    private BenchmarkOptions(List<String> args) {
        scenario = parseName(Scenario.class, "command", args.getFirst());
        this.args = List.copyOf(args);
        for (int i = 1; i < args.size(); i += 2) {
            String option = args.get(i);
            if (!KNOWN_OPTIONS.contains(option)) {
                throw new IllegalArgumentException("unknown option " + option);
            }
            if (i + 1 == args.size()) {
                throw new IllegalArgumentException(option + " requires a value");
            }
            valuesByOption.computeIfAbsent(option, name -> new ArrayList<>()).add(args.get(i + 1));
        }
        servers = optionValues("--server").stream().map(BenchmarkOptions::parseServer).toList();
        if (scenario == Scenario.COMPARE) {
            if (servers.size() < 2 || servers.size() > 3) {
                throw new IllegalArgumentException("compare requires two or three servers");
            }
        } else if (servers.isEmpty() || servers.size() > 2) {
            throw new IllegalArgumentException("--server must be given once or twice");
        }
        if (Set.copyOf(serverNames()).size() < servers.size()) {
            throw new IllegalArgumentException("the servers must have different names");
        }
        if (scenario != Scenario.COMPARE && publicationRoot().isPresent()) {
            throw new IllegalArgumentException("only the results of compare can be published");
        }
        phases =
                listOption("--phases", "load,kill,read,compact,snapshot,join")
                        .map(name -> parseName(Phase.class, "phase", name))
                        .toList();
        members =
                intOption(
                        "--members",
                        phases.contains(Phase.CHURN) || phases.contains(Phase.REPLACE)
                                ? 3
                                : scenario.members);
        if (Set.of(Scenario.FAILOVER, Scenario.LIGHT, Scenario.LATENCY).contains(scenario)
                && members < 3) {
            throw new IllegalArgumentException(args.getFirst() + " requires at least 3 members");
        }
        target = parseName(Target.class, "target", lastValue("--target").orElse("all"));
        workloads =
                listOption("--workloads", "put,range,serializable")
                        .map(name -> parseName(Workload.class, "workload", name))
                        .toList();
        keys = intOption("--keys", scenario.keys);
        historyMegabytes = intOption("--history-mb", 60);
        if (keys < Workload.KEYS_PER_PREFIX && workloads.contains(Workload.PREFIX)) {
            throw new IllegalArgumentException("the prefix workload requires --keys 1000 or more");
        }
        warmUp = Duration.ofSeconds(intOption("--warm-up", scenario.warmUpSeconds));
        warmUpRequests = intOption("--warm-up-requests", 120_000);
        duration = Duration.ofSeconds(intOption("--duration", scenario.durationSeconds));
        rounds = intOption("--rounds", scenario.rounds);
        kills = intOption("--kills", 5);
        compactionInterval = Duration.ofSeconds(intOption("--compaction-interval", 60));
        roundTripMillis = intListOption("--rtt-ms", "20");
        fsyncDelayMillis = intListOption("--fsync-ms", "0");
        String defaultValueBytes =
                switch (scenario) {
                    case SCALE -> "100";
                    case LATENCY -> "1000";
                    default -> "256";
                };
        int rate = intOption("--rate", defaultRate(scenario));
        for (int valueBytes : intListOption("--value-bytes", defaultValueBytes)) {
            for (int clients : intListOption("--clients", "64")) {
                int connections = Math.min(intOption("--connections", 4), clients);
                profiles.add(
                        new LoadProfile(connections, clients, valueBytes, keys, rate, members));
            }
        }
    }

    /**
     * Returns 0 for a closed loop. The rate of {@code latency} leaves about half of the CPU time
     * idle.
     */
    private static int defaultRate(Scenario scenario) {
        return switch (scenario) {
            case SCALE -> 1000;
            case LIGHT -> 100;
            case FOOTPRINT -> 20;
            case LATENCY -> Math.min(100, 10 * Runtime.getRuntime().availableProcessors());
            case COMPARE, PRODUCTION, LOAD, FAILOVER, OVERLOAD -> 0;
        };
    }

    /**
     * Parses a command line.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    public static BenchmarkOptions parse(List<String> args) {
        if (args.isEmpty()) throw new IllegalArgumentException("missing command");
        return new BenchmarkOptions(args);
    }

    /** Returns the directory of the {@code run} script. */
    public static Path home() {
        return Path.of(
                System.getProperty("quorate.benchmarks.home", "distribution/testing/benchmarks"));
    }

    public Scenario scenario() {
        return scenario;
    }

    /** Returns the servers. The second, if any, is the one that the others are compared with. */
    public List<Server> servers() {
        return servers;
    }

    public List<String> serverNames() {
        return servers.stream().map(Server::name).toList();
    }

    /** Returns whether the {@code overload} scenario uses TLS. */
    public boolean usesTls() {
        return optionValues("--tls").contains("true");
    }

    /** Returns the additional flags of one of the {@link #servers}. */
    public List<String> serverFlags(Server server) {
        List<String> flags = new ArrayList<>(optionValues("--server-flag"));
        if (server.equals(servers.getFirst())) flags.addAll(optionValues("--first-server-flag"));
        return flags;
    }

    public List<Workload> workloads() {
        return workloads;
    }

    public List<Phase> phases() {
        return phases;
    }

    /** Returns the size of the unrelated history in the resume phases, in MB. */
    public int historyMegabytes() {
        return historyMegabytes;
    }

    public Duration compactionInterval() {
        return compactionInterval;
    }

    /** Returns the round-trip times between any two members that {@code latency} measures. */
    public List<Integer> roundTripMillis() {
        return roundTripMillis;
    }

    /** Returns the additions to every fsync that {@code latency} measures; only 0 by default. */
    public List<Integer> fsyncDelayMillis() {
        return fsyncDelayMillis;
    }

    /** Returns all load profiles to measure; never empty. */
    public List<LoadProfile> profiles() {
        return profiles;
    }

    public int keys() {
        return keys;
    }

    public int members() {
        return members;
    }

    public Target target() {
        return target;
    }

    public Duration warmUp() {
        return warmUp;
    }

    /**
     * Returns the number of requests of each kind after which a cluster counts as warm; 0 to
     * measure only a fresh cluster.
     */
    public int warmUpRequests() {
        return warmUpRequests;
    }

    public Duration duration() {
        return duration;
    }

    public int rounds() {
        return rounds;
    }

    /** Returns how many times the leader is killed per round. */
    public int kills() {
        return kills;
    }

    /** Returns the parent of the data directories. */
    public Path directory() {
        return Path.of(lastValue("--dir").orElse(System.getProperty("java.io.tmpdir")));
    }

    public Optional<Path> jsonFile() {
        return lastValue("--json").map(Path::of);
    }

    /** Returns the source tree whose documentation receives the results. */
    public Optional<Path> publicationRoot() {
        return lastValue("--publish").map(Path::of);
    }

    /** Returns the servers in their order for a round. The order is reversed in odd rounds. */
    public List<Server> serversInRound(int round) {
        return round % 2 == 0 ? servers : servers.reversed();
    }

    /** Returns the command line without local paths, for the result file. */
    public String commandLine() {
        List<String> parts = new ArrayList<>(List.of(args.getFirst()));
        for (int i = 1; i < args.size(); i += 2) {
            String option = args.get(i);
            if (List.of("--dir", "--json", "--publish").contains(option)) continue;
            parts.add(option);
            parts.add(
                    option.equals("--server")
                            ? parseServer(args.get(i + 1)).name() + "=…"
                            : args.get(i + 1));
        }
        return String.join(" ", parts);
    }

    private static Server parseServer(String text) {
        int separatorIndex = text.indexOf('=');
        if (separatorIndex < 1) {
            throw new IllegalArgumentException("--server must have the form NAME=FILE");
        }
        return new Server(
                text.substring(0, separatorIndex), Path.of(text.substring(separatorIndex + 1)));
    }

    private List<String> optionValues(String option) {
        return valuesByOption.getOrDefault(option, List.of());
    }

    private Optional<String> lastValue(String option) {
        List<String> values = optionValues(option);
        return values.isEmpty() ? Optional.empty() : Optional.of(values.getLast());
    }

    private int intOption(String option, int defaultValue) {
        return lastValue(option).map(text -> parseNumber(option, text)).orElse(defaultValue);
    }

    private Stream<String> listOption(String option, String defaultValue) {
        return Stream.of(lastValue(option).orElse(defaultValue).split(",")).map(String::trim);
    }

    private List<Integer> intListOption(String option, String defaultValue) {
        return listOption(option, defaultValue).map(text -> parseNumber(option, text)).toList();
    }

    /** Returns the constant with this name in lower case. */
    private static <E extends Enum<E>> E parseName(Class<E> type, String noun, String name) {
        List<String> names = new ArrayList<>();
        for (E constant : type.getEnumConstants()) {
            names.add(constant.name().toLowerCase(Locale.ROOT).replace('_', '-'));
            if (names.getLast().equals(name)) return constant;
        }
        throw new IllegalArgumentException(
                "unknown %s %s (available: %s)".formatted(noun, name, String.join(", ", names)));
    }

    private static int parseNumber(String option, String text) {
        int value;
        try {
            value = Integer.parseInt(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(option + " must be a number, got " + text, e);
        }
        int minimum = Set.of("--fsync-ms", "--warm-up-requests").contains(option) ? 0 : 1;
        if (value < minimum) {
            throw new IllegalArgumentException(option + " must be at least " + minimum);
        }
        return value;
    }
}
