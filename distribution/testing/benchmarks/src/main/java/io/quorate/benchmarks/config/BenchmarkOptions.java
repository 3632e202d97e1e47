package io.quorate.benchmarks.config;

import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.workload.V2LoadGenerator;
import io.quorate.benchmarks.workload.Workload;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** A scenario and its options, validated on construction. */
public final class BenchmarkOptions {
    /** The scenarios that benchmark server processes, with their individual defaults. */
    public enum Mode {
        LOAD(3, 10_000, 64, 5, 10),
        PRODUCTION(3, 60_000, 50, 3, 1),
        STEADY(1, 10_000, 1, 10, 20),
        RESTART(1, 10_000, 1, 10, 60),
        GAP(1, 1_000_000, 1, 10, 600),
        IDLE(1, 0, 1, 10, 30),
        JSON(3, 10_000, 100, 5, 10),
        WATCH(3, 10_000, 64, 5, 10),
        PROXY(3, 100, 64, 5, 10),
        KEEPALIVE(3, 10_000, 64, 5, 10),
        V2(3, 10_000, 100, 5, 10),
        NEIGHBOUR(3, 10_000, 100, 8, 2),
        SNAPSHOT(3, 100_000, 64, 1, 5),
        BACKUP(4, 10_000, 100, 15, 15),
        FSYNCS(1, 10_000, 64, 1, 3),
        START(5, 0, 64, 1, 1),
        MEMORY(1, 1_000_000, 64, 1, 1),
        FAILOVER(1, 10_000, 64, 2, 1),
        CATCH_UP(1, 1_000_000, 64, 1, 1),
        TAKEOVER(1, 780_000, 64, 1, 1),
        COMPACTION(1, 500_000, 16, 3, 10),
        DEFRAGMENTATION(1, 400_000, 16, 3, 10),
        DISK_STALL(1, 10_000, 16, 3, 10),
        OVERLOAD(1, 1_000_000, 1, 1, 600),
        LIST(1, 50_000, 16, 1, 1),
        KEY_CAPACITY(1, 10_000_000, 1, 1, 1),
        CONNECTION_CAPACITY(1, 10_000, 1, 1, 1),
        FOOTPRINT(1, 25_000, 1, 1, 60);

        private final int rounds;
        private final int keys;
        private final int clients;
        private final int warmUpSeconds;
        private final int durationSeconds;

        Mode(int rounds, int keys, int clients, int warmUpSeconds, int durationSeconds) {
            this.rounds = rounds;
            this.keys = keys;
            this.clients = clients;
            this.warmUpSeconds = warmUpSeconds;
            this.durationSeconds = durationSeconds;
        }

        private int defaultMembers() {
            return switch (this) {
                case PRODUCTION,
                        STEADY,
                        RESTART,
                        GAP,
                        IDLE,
                        FAILOVER,
                        OVERLOAD,
                        FOOTPRINT,
                        BACKUP ->
                        3;
                default -> 1;
            };
        }

        /** Returns the default request rates per second; 0 means a closed loop. */
        private List<Integer> defaultRates() {
            return switch (this) {
                case STEADY -> List.of(100, 500, 2_000);
                case RESTART, GAP -> List.of(500);
                default -> List.of(0);
            };
        }

        private String defaultValueBytes() {
            return switch (this) {
                case LIST, FOOTPRINT -> "4000";
                case KEY_CAPACITY -> "100";
                case TAKEOVER -> "1024";
                default -> "256";
            };
        }

        private String defaultWorkloads() {
            return this == JSON ? "put,range" : "put,range,serializable";
        }

        /** Returns the name on the command line. */
        public String command() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** A server binary and its name in the results. */
    public record Server(String name, Path executable) {}

    /** The members that receive requests. */
    public enum Target {
        ALL,
        LEADER
    }

    /** Put throughput assumed for any server when estimating the duration of a run. */
    private static final int ESTIMATED_PUTS_PER_SECOND = 20_000;

    private final Mode mode;
    private final List<String> args;
    private final Map<String, List<String>> valuesByOption = new LinkedHashMap<>();
    private final List<Server> servers;
    private final List<LoadProfile> profiles = new ArrayList<>();
    private final List<Workload.Kind> workloads;
    private final List<Integer> watchers;
    private final int leases;
    private final int members;
    private final Target target;
    private final Duration warmUp;
    private final Duration duration;
    private final long requestLimit;
    private final int rounds;
    private final int kills;
    private final int busyLoops;
    private final Duration idleDuration;
    private final Optional<Duration> timeBudget;
    private final Path directory;
    private final Optional<Path> jsonFile;

    private static final List<String> KNOWN_OPTIONS =
            List.of(
                    "--server",
                    "--server-flag",
                    "--workloads",
                    "--connections",
                    "--clients",
                    "--key-bytes",
                    "--value-bytes",
                    "--keys",
                    "--rate",
                    "--watchers",
                    "--leases",
                    "--members",
                    "--target",
                    "--warm-up",
                    "--duration",
                    "--total",
                    "--rounds",
                    "--kills",
                    "--busy-loops",
                    "--idle",
                    "--seconds",
                    "--dir",
                    "--json");

    private BenchmarkOptions(Mode mode, List<String> args) {
        this.mode = mode;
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
        if (servers.isEmpty() || servers.size() > 2) {
            throw new IllegalArgumentException("--server must be given once or twice");
        }
        if (servers.size() == 2 && servers.get(0).name().equals(servers.get(1).name())) {
            throw new IllegalArgumentException("both servers are named " + servers.get(0).name());
        }
        members = intOption("--members", mode.defaultMembers());
        int minMembers = mode == Mode.FAILOVER || mode == Mode.RESTART ? 3 : 1;
        if (members < minMembers) {
            throw new IllegalArgumentException(mode.command() + " requires at least 3 members");
        }
        target = target(lastValue("--target").orElse("all"));
        if (mode == Mode.RESTART && target != Target.ALL) {
            throw new IllegalArgumentException(
                    "restart sends requests to all members; remove --target");
        }
        workloads = workloads(lastValue("--workloads").orElse(mode.defaultWorkloads()));
        watchers = intListOption("--watchers", mode == Mode.CONNECTION_CAPACITY ? "19000" : "1000");
        leases = intOption("--leases", 1_000);
        warmUp = Duration.ofSeconds(intOption("--warm-up", mode.warmUpSeconds));
        duration = Duration.ofSeconds(intOption("--duration", mode.durationSeconds));
        requestLimit = intOption("--total", 0);
        rounds = intOption("--rounds", mode.rounds);
        kills = intOption("--kills", 5);
        busyLoops = intOption("--busy-loops", 0);
        idleDuration = Duration.ofSeconds(intOption("--idle", 5));
        timeBudget =
                lastValue("--seconds")
                        .map(text -> Duration.ofSeconds(parsePositive("--seconds", text)));
        directory = Path.of(lastValue("--dir").orElse(System.getProperty("java.io.tmpdir")));
        jsonFile = lastValue("--json").map(Path::of);
        buildProfiles();
        boolean tooFewKeys = profiles.stream().anyMatch(profile -> profile.keys() < 1_000);
        if (tooFewKeys && workloads.contains(Workload.Kind.PREFIX)) {
            throw new IllegalArgumentException("the prefix workload requires --keys 1000 or more");
        }
        if (mode == Mode.JSON && workloads.contains(Workload.Kind.KUBERNETES)) {
            throw new IllegalArgumentException(
                    "the json scenario does not support the kubernetes workload; use load");
        }
    }

    /** Builds a load profile for every combination of the list-valued options. */
    private void buildProfiles() {
        String defaultClients =
                mode == Mode.FSYNCS ? "1,10,100,1000" : String.valueOf(mode.clients);
        int keys = lastValue("--keys").isEmpty() ? mode.keys : intOption("--keys", 0);
        for (int keyBytes : intListOption("--key-bytes", "16")) {
            for (int valueBytes : intListOption("--value-bytes", mode.defaultValueBytes())) {
                for (int clients : intListOption("--clients", defaultClients)) {
                    for (int connections : intListOption("--connections", "4")) {
                        for (int rate : rates()) {
                            profiles.add(
                                    new LoadProfile(
                                            Math.min(connections, clients),
                                            clients,
                                            keyBytes,
                                            valueBytes,
                                            keys,
                                            rate,
                                            members));
                        }
                    }
                }
            }
        }
    }

    private List<Integer> rates() {
        return lastValue("--rate").isEmpty() ? mode.defaultRates() : intListOption("--rate", "");
    }

    /**
     * Parses a command line.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    public static BenchmarkOptions parse(List<String> args) {
        if (args.isEmpty()) throw new IllegalArgumentException("missing command");
        Mode mode =
                mode(args.getFirst())
                        .orElseThrow(() ->
                                new IllegalArgumentException("unknown command " + args.getFirst()));
        return new BenchmarkOptions(mode, args);
    }

    /** Returns the scenario with this name, or empty if there is none. */
    static Optional<Mode> mode(String command) {
        return Arrays.stream(Mode.values())
                .filter(mode -> mode.command().equals(command))
                .findAny();
    }

    /** Returns a copy that skips rounds that are expected to end after this many seconds. */
    public BenchmarkOptions withTimeBudget(double seconds) {
        List<String> extendedArgs = new ArrayList<>(args);
        extendedArgs.addAll(List.of("--seconds", Long.toString(Math.max(1, Math.round(seconds)))));
        return new BenchmarkOptions(mode, extendedArgs);
    }

    /** Returns the directory of the {@code run} script. */
    public static Path home() {
        return Path.of(
                System.getProperty("quorate.benchmarks.home", "distribution/testing/benchmarks"));
    }

    public Mode mode() {
        return mode;
    }

    /** Returns one server, or two to compare. */
    public List<Server> servers() {
        return servers;
    }

    public List<String> serverNames() {
        return servers.stream().map(Server::name).toList();
    }

    public List<String> serverFlags() {
        return optionValues("--server-flag");
    }

    public List<Workload.Kind> workloads() {
        return workloads;
    }

    /** Returns all load profiles to measure; never empty. */
    public List<LoadProfile> profiles() {
        return profiles;
    }

    /** Returns the first load profile, for scenarios that measure only one. */
    public LoadProfile profile() {
        return profiles.getFirst();
    }

    /** Returns the watcher counts to measure, each a total over all connections. */
    public List<Integer> watchers() {
        return watchers;
    }

    /** Returns the number of leases to keep alive. */
    public int leases() {
        return leases;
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

    public Duration duration() {
        return duration;
    }

    /** Returns the number of requests to measure, or 0 to measure for {@link #duration()}. */
    public long requestLimit() {
        return requestLimit;
    }

    public int rounds() {
        return rounds;
    }

    /** Returns how many times the leader is killed per round. */
    public int kills() {
        return kills;
    }

    /** Returns the number of spinning threads that compete with the servers for CPU. */
    public int busyLoops() {
        return busyLoops;
    }

    public Duration idleDuration() {
        return idleDuration;
    }

    /** Returns the time budget. Rounds that would exceed it are skipped. */
    public Optional<Duration> timeBudget() {
        return timeBudget;
    }

    /** Returns the parent of the data directories. */
    public Path directory() {
        return directory;
    }

    public Optional<Path> jsonFile() {
        return jsonFile;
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
            if (List.of("--dir", "--json", "--seconds").contains(option)) continue;
            parts.add(option);
            parts.add(
                    option.equals("--server")
                            ? parseServer(args.get(i + 1)).name() + "=…"
                            : args.get(i + 1));
        }
        return String.join(" ", parts);
    }

    /** Estimates how long one server takes for one round, for the progress bar. */
    public double estimatedRoundSeconds() {
        double windowSeconds = warmUp.toSeconds() + duration.toSeconds();
        double populateSeconds = profiles.getLast().keys() / (double) ESTIMATED_PUTS_PER_SECOND;
        double startupSeconds = 1.5 + 1.5 * members;
        return startupSeconds
                + switch (mode) {
                    case LOAD ->
                            profiles.size() * workloads.size() * windowSeconds + populateSeconds;
                    case PRODUCTION -> windowSeconds + 30 * populateSeconds;
                    case GAP, OVERLOAD, FOOTPRINT -> windowSeconds + members * populateSeconds;
                    case JSON ->
                            profiles.size() * workloads.size() * 2 * windowSeconds
                                    + populateSeconds;
                    case FSYNCS, STEADY -> profiles.size() * windowSeconds;
                    case WATCH, PROXY -> watchers.size() * windowSeconds;
                    case KEEPALIVE, IDLE -> windowSeconds;
                    case RESTART -> windowSeconds + 4.0 * members;
                    case V2 ->
                            profiles.size() * V2LoadGenerator.Kind.values().length * windowSeconds
                                    + 10 * populateSeconds;
                    case NEIGHBOUR -> warmUp.toSeconds() + 10 * duration.toSeconds();
                    case BACKUP -> 2.2 * windowSeconds + startupSeconds;
                    case CONNECTION_CAPACITY -> 10;
                    case SNAPSHOT, LIST, KEY_CAPACITY -> windowSeconds + populateSeconds;
                    case START, MEMORY ->
                            2.5 * populateSeconds
                                    + idleDuration.toSeconds() * (populateSeconds == 0 ? 1 : 2)
                                    + 2;
                    case FAILOVER -> 2 * kills * 5.0;
                    case CATCH_UP, TAKEOVER -> 2 * populateSeconds + 2;
                    case COMPACTION, DEFRAGMENTATION ->
                            populateSeconds + windowSeconds + duration.toSeconds() + 2;
                    case DISK_STALL -> windowSeconds + 2;
                };
    }

    static Server parseServer(String text) {
        int separatorIndex = text.indexOf('=');
        if (separatorIndex < 1) {
            throw new IllegalArgumentException("--server must have the form NAME=FILE");
        }
        return new Server(
                text.substring(0, separatorIndex), Path.of(text.substring(separatorIndex + 1)));
    }

    private static List<Workload.Kind> workloads(String text) {
        List<Workload.Kind> workloads = new ArrayList<>();
        for (String name : text.split(",")) workloads.add(Workload.Kind.fromLabel(name.trim()));
        return List.copyOf(workloads);
    }

    private static Target target(String text) {
        return switch (text) {
            case "all" -> Target.ALL;
            case "leader" -> Target.LEADER;
            default -> throw new IllegalArgumentException("--target must be all or leader");
        };
    }

    private List<String> optionValues(String option) {
        return valuesByOption.getOrDefault(option, List.of());
    }

    private Optional<String> lastValue(String option) {
        List<String> values = optionValues(option);
        return values.isEmpty() ? Optional.empty() : Optional.of(values.getLast());
    }

    private int intOption(String option, int defaultValue) {
        return lastValue(option).map(text -> parsePositive(option, text)).orElse(defaultValue);
    }

    private List<Integer> intListOption(String option, String defaultValue) {
        List<Integer> numbers = new ArrayList<>();
        for (String text : lastValue(option).orElse(defaultValue).split(",")) {
            numbers.add(parsePositive(option, text.trim()));
        }
        return List.copyOf(numbers);
    }

    public static int parsePositive(String option, String text) {
        int value;
        try {
            value = Integer.parseInt(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(option + " must be a number, got " + text, e);
        }
        if (value < 1) throw new IllegalArgumentException(option + " must be at least 1");
        return value;
    }
}
