package io.quorate.e2e.clients;

import io.quorate.e2e.framework.Processes;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One client of {@link RollingRestartIT}, and what it has observed. Thread-safe.
 *
 * <p>Every client library runs the same workload until it is closed:
 *
 * <ul>
 *   <li>It puts {@code data/NAME/SIZE} every 20 ms, with values from empty to 1 MiB, and watches
 *       that prefix.
 *   <li>It keeps three leases of 20 s alive, each with a key under {@code leases/NAME/}.
 *   <li>Two of the leases take turns holding the lock {@code locks/NAME} for 100 ms.
 *   <li>The third waits for the lock {@code gate}, which the test holds during all restarts. A
 *       stopping member must end that wait, so only a status other than {@code UNAVAILABLE} counts
 *       as a failure.
 * </ul>
 */
final class RestartClient implements AutoCloseable {
    static final int LEASES = 3;

    /** A client process prints each observation as a line with this name and the detail. */
    enum Observation {
        /** A put has succeeded. The detail is its revision. */
        WRITTEN,
        /** An event has arrived with a value of the right size. The detail is its revision. */
        EVENT,
        RENEWED,
        LOCKED,
        PASSED_GATE,
        /** The detail is the error. */
        REQUEST_FAILED,
        /** The detail is the error. */
        LOCK_FAILED
    }

    private final String name;
    private final Map<Observation, List<String>> details = new EnumMap<>(Observation.class);
    private final Runnable stop;

    /** Starts a program, with the name and the endpoints as further arguments. */
    RestartClient(String name, List<String> program, List<String> endpoints) throws IOException {
        this.name = name;
        List<String> command = new ArrayList<>(program);
        command.add(name);
        command.addAll(endpoints);
        Process process = new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
        this.stop = () -> Processes.kill(process);
        Thread.ofPlatform().daemon().start(() -> readObservations(process));
    }

    /** Starts jetcd in this JVM, with the given load-balancing policy. */
    RestartClient(String policy, List<String> endpoints) throws Exception {
        this.name = "jetcd-" + policy;
        this.stop = new JetcdRestartWorkload(name, policy, endpoints, this::record)::close;
    }

    private void readObservations(Process process) {
        try (var output = process.inputReader()) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                String[] fields = (line + " ").split(" ", 2);
                record(Observation.valueOf(fields[0]), fields[1].strip());
            }
        } catch (IOException e) {
            // The process has been killed.
        }
    }

    private synchronized void record(Observation observation, String detail) {
        details.computeIfAbsent(observation, _ -> new ArrayList<>()).add(detail);
    }

    String name() {
        return name;
    }

    /** Returns the details of the observations so far, oldest first. */
    synchronized List<String> observed(Observation observation) {
        return List.copyOf(details.getOrDefault(observation, List.of()));
    }

    int count(Observation observation) {
        return observed(observation).size();
    }

    /** Returns those of the revisions for which no event has arrived. */
    Set<String> withoutEvent(List<String> revisions) {
        Set<String> missing = new HashSet<>(revisions);
        observed(Observation.EVENT).forEach(missing::remove);
        return missing;
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("\n" + name + ":");
        for (Observation observation : Observation.values()) {
            text.append(' ').append(observation).append('=').append(count(observation));
        }
        for (var failure : List.of(Observation.REQUEST_FAILED, Observation.LOCK_FAILED)) {
            observed(failure).stream()
                    .distinct()
                    .limit(5)
                    .forEach(error -> text.append("\n  ").append(failure + " " + error));
        }
        return text.toString();
    }

    @Override
    public void close() {
        stop.run();
    }
}
