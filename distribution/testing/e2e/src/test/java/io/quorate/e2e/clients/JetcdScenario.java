package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Runs a sequence of jetcd calls and records one line per response. Each test states the expected
 * transcript, and running the same steps against etcd confirms that the expectation is right.
 *
 * <p>Not thread-safe.
 */
public final class JetcdScenario {
    /** The requests that a scenario sends. */
    public interface Steps {
        void run(JetcdScenario scenario) throws Exception;
    }

    private static final int TIMEOUT_SECONDS = 60;

    private final Member member;
    private final Client client;
    private final long firstRevision;
    private final List<String> lines = new ArrayList<>();

    private JetcdScenario(Member member, Client client, long firstRevision) {
        this.member = member;
        this.client = client;
        this.firstRevision = firstRevision;
    }

    /**
     * Runs the steps against a new Quorate member and a new etcd member, at the same time. Starts
     * both with the flags, and asserts both transcripts.
     */
    static void assertTranscript(Members members, String expected, Steps steps, String... flags)
            throws Exception {
        var reference =
                new FutureTask<>(() -> run(members, "etcd", Binaries.etcd37(), steps, flags));
        Thread.ofPlatform().daemon().start(reference);
        try {
            assertEquals(
                    expected, run(members, "quorate", Binaries.quorate(), steps, flags), "quorate");
        } finally {
            assertEquals(expected, reference.get(), "etcd");
        }
    }

    private static String run(
            Members members, String name, Path executable, Steps steps, String... flags)
            throws Exception {
        Member member = members.start(name, executable, flags);
        try (Client client = Client.builder().endpoints(uri(member)).build()) {
            return run(member, client, 1, steps);
        } finally {
            member.kill();
        }
    }

    /**
     * Runs the steps against a running server and returns the transcript.
     *
     * @param firstRevision the revision from which {@link #firstEvent} watches
     */
    public static String run(Member member, Client client, long firstRevision, Steps steps)
            throws Exception {
        JetcdScenario scenario = new JetcdScenario(member, client, firstRevision);
        steps.run(scenario);
        return String.join("\n", scenario.lines) + "\n";
    }

    private static String uri(Member member) {
        return "http://" + member.endpoint();
    }

    Client client() {
        return client;
    }

    /** Returns the server's client URL. */
    String uri() {
        return uri(member);
    }

    /** Returns the server's peer URL. */
    String peerUri() {
        return member.peerUrl();
    }

    void recordLine(String line) {
        lines.add(line);
    }

    /** Waits for a response, and records it or the error message. */
    <T> void recordResponse(String label, Future<T> responseFuture, Function<T, Object> formatter) {
        try {
            lines.add(
                    label
                            + ": "
                            + formatter.apply(
                                    responseFuture.get(TIMEOUT_SECONDS, TimeUnit.SECONDS)));
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            String message = cause.getMessage();
            lines.add(
                    label
                            + " failed: "
                            + (message == null ? cause.getClass().getSimpleName() : message));
        } catch (InterruptedException | TimeoutException e) {
            throw new AssertionError(label, e);
        }
    }

    /** Waits for the result of a request, and fails the test if the request fails or times out. */
    public static <T> T await(Future<T> responseFuture) {
        try {
            return responseFuture.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException | TimeoutException | ExecutionException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Returns a future for the first event of this type on a key, including events that have
     * already occurred.
     */
    CompletableFuture<WatchEvent> firstEvent(ByteSequence key, WatchEvent.EventType eventType) {
        CompletableFuture<WatchEvent> eventFuture = new CompletableFuture<>();
        Watch.Watcher watcher =
                client.getWatchClient()
                        .watch(
                                key,
                                WatchOption.builder().withRevision(firstRevision).build(),
                                Watch.listener(
                                        response ->
                                                response.getEvents().stream()
                                                        .filter(event ->
                                                                event.getEventType() == eventType)
                                                        .forEach(eventFuture::complete),
                                        eventFuture::completeExceptionally));
        eventFuture.whenComplete((_, _) -> watcher.close());
        return eventFuture;
    }

    /** Grants a lease of 60 seconds and returns its ID. */
    long grantLease() {
        return await(client.getLeaseClient().grant(TIMEOUT_SECONDS)).getID();
    }

    public static ByteSequence bytes(String message) {
        return ByteSequence.from(message, StandardCharsets.UTF_8);
    }
}
