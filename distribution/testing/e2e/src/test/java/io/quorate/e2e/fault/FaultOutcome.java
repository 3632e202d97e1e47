package io.quorate.e2e.fault;

import static java.util.Collections.frequency;

import io.quorate.engine.checker.LinearizabilityChecker;
import io.quorate.engine.checker.Operation;
import io.quorate.engine.checker.RegisterModel;
import io.quorate.engine.checker.RegisterModel.Input;
import io.quorate.engine.checker.RegisterModel.Output;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** What the clients of one cluster observed during one fault, and how it compares with etcd. */
final class FaultOutcome {
    private static final String ROW = "%-22s %-8s %8s %7s %8s %7s %9s %9s %6s%n";

    /** The column titles for {@link #format}. */
    static final String HEADER =
            ROW.formatted(
                    "fault",
                    "server",
                    "requests",
                    "failed",
                    "watches",
                    "leases",
                    "write gap",
                    "recovery",
                    "terms");

    /** The longest election timeout. Elections are randomized, and a split vote costs another. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);

    /** The requests that a member gets in 300 ms. Timing decides how many fail when it exits. */
    private static final int REQUESTS_IN_FLIGHT = 5;

    private final Optional<Duration> recovery;
    private final long terms;
    private final Map<String, List<Operation<Input, Output>>> histories = new TreeMap<>();
    private final List<String> failedRequests = new ArrayList<>();
    private final List<String> endedWatches = new ArrayList<>();
    private final List<String> lostLeases = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private final List<Operation<Input, Output>> requests = new ArrayList<>();

    /**
     * Parses the observations and checks them for linearizability.
     *
     * @param observations the output of {@code src/test/go/workload.go}, which defines the format
     * @param recovery the time until the cluster worked despite the fault; empty if it never did
     * @param terms by how much the Raft term increased
     */
    FaultOutcome(List<String> observations, Optional<Duration> recovery, long terms) {
        this.recovery = recovery;
        this.terms = terms;
        for (String line : observations) {
            String[] fields = line.split("\t", -1);
            switch (fields[0]) {
                case "failed" -> failedRequests.add(fields[1] + ": " + fields[2]);
                case "ended" -> endedWatches.add(fields[1]);
                case "lost" -> lostLeases.add(fields[1]);
                case "unsafe" -> violations.add(fields[1]);
                case "final" -> record(fields, new RegisterModel.Read());
                case "read" -> requests.add(record(fields, new RegisterModel.Read()));
                case "write" -> requests.add(record(fields, new RegisterModel.Write(fields[7])));
                case "swap" -> {
                    var swap = new RegisterModel.CompareAndSwap(valueOf(fields[8]), fields[7]);
                    requests.add(record(fields, swap));
                }
                default -> throw new IllegalArgumentException("unknown observation: " + line);
            }
        }
        histories.forEach((key, history) ->
                LinearizabilityChecker.check(new RegisterModel(), RegisterModel.prune(history))
                        .ifPresent(failure -> violations.add(key + ": " + failure)));
    }

    /** Adds an operation to the history of its key. */
    private Operation<Input, Output> record(String[] fields, Input input) {
        Output output =
                switch (fields[5]) {
                    case "written" -> Output.WRITTEN;
                    case "observed" -> Output.observed(valueOf(fields[6]));
                    default -> null;
                };
        var operation =
                new Operation<>(
                        Integer.parseInt(fields[2]),
                        input,
                        output,
                        Long.parseLong(fields[3]),
                        Long.parseLong(fields[4]));
        histories.computeIfAbsent(fields[1], key -> new ArrayList<>()).add(operation);
        return operation;
    }

    /** Returns null for the empty field that stands for an absent key. */
    private static String valueOf(String field) {
        return field.isEmpty() ? null : field;
    }

    /** Returns the violations of linearizability and of the guarantees of watches and leases. */
    List<String> violations() {
        return violations;
    }

    /** Returns why leases were lost. */
    List<String> lostLeases() {
        return lostLeases;
    }

    /** Returns the longest time under load in which no client got a write acknowledged. */
    private Duration writeGap() {
        var calls = requests.stream().mapToLong(Operation::callTime).summaryStatistics();
        LongStream acknowledgements =
                requests.stream()
                        .filter(request -> Output.WRITTEN.equals(request.output()))
                        .mapToLong(Operation::returnTime)
                        .filter(time -> time < calls.getMax());
        long[] times =
                LongStream.concat(acknowledgements, LongStream.of(calls.getMin(), calls.getMax()))
                        .sorted()
                        .toArray();
        long gap = 0;
        for (int i = 1; i < times.length; i++) gap = Math.max(gap, times[i] - times[i - 1]);
        return Duration.ofNanos(gap);
    }

    /** Returns the longest time that counts as no worse than etcd's. */
    static Duration tolerated(Duration etcd) {
        return etcd.multipliedBy(2).plus(ELECTION_TIMEOUT);
    }

    /** Returns the measures in which this outcome is worse than etcd's under the same fault. */
    List<String> worseThan(FaultOutcome etcd, Fault fault) {
        List<String> measures = new ArrayList<>();
        // By cause, because watches that end with etcd for one reason must not hide another.
        for (String cause : new TreeSet<>(endedWatches)) {
            if (frequency(endedWatches, cause) > frequency(etcd.endedWatches, cause)) {
                measures.add("watches ended by " + cause);
            }
        }
        if (lostLeases.size() > etcd.lostLeases.size()) {
            measures.add("lost leases");
        }
        if (failedRequests.size() > etcd.failedRequests.size() * 3 / 2 + REQUESTS_IN_FLIGHT) {
            measures.add("failed requests");
        }
        // Clients treat UNAVAILABLE as transient, so no other code is better.
        failedRequests.stream()
                .map(failure -> failure.substring(0, failure.indexOf(':')))
                .distinct()
                .filter(code -> !code.equals("Unavailable"))
                .filter(code -> etcd.failedRequests.stream().noneMatch(f -> f.startsWith(code)))
                .forEach(code -> measures.add("status code " + code));
        if (writeGap().compareTo(tolerated(etcd.writeGap())) > 0) measures.add("write gap");
        if (recovery.isEmpty()) measures.add("recovery");
        if (fault.target != Fault.Target.LEADER && terms > etcd.terms) measures.add("elections");
        return measures;
    }

    /** Returns a row of the table, followed by the causes of the failures. */
    String format(String fault, String server) {
        return ROW.formatted(
                        fault,
                        server,
                        requests.size(),
                        failedRequests.size(),
                        endedWatches.size(),
                        lostLeases.size(),
                        writeGap().toMillis() + " ms",
                        recovery.map(time -> time.toMillis() + " ms").orElse("never"),
                        terms)
                + formatCauses("failed", failedRequests)
                + formatCauses("ended", endedWatches)
                + formatCauses("lost", lostLeases);
    }

    /** Returns one line for each distinct cause, with its count. */
    private static String formatCauses(String verb, List<String> causes) {
        Map<String, Integer> counts = new TreeMap<>();
        causes.forEach(cause -> counts.merge(cause, 1, Integer::sum));
        return counts.entrySet().stream()
                .map(count -> "%36d %s, %s%n".formatted(count.getValue(), verb, count.getKey()))
                .collect(Collectors.joining());
    }
}
