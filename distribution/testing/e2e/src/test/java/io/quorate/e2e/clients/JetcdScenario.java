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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * One sequence of jetcd calls and a line for each of its answers. What a caller must see is written
 * in the test; the same story told by a real etcd shows that the test demands the right thing.
 *
 * <p>Used by one thread.
 */
public final class JetcdScenario {
    /** The calls of a story. */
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

    /** Plays the plot against our server and then a real etcd, each new and started with flags. */
    static void check(Members members, String expected, Steps steps, String... flags)
            throws Exception {
        assertEquals(expected, run(members, "ours", Binaries.quorate(), steps, flags), "ours");
        assertEquals(expected, run(members, "real", Binaries.etcd37(), steps, flags), "etcd");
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
     * Plays the plot on a running server and returns its lines.
     *
     * @param firstRevision where {@link #event} begins to watch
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

    /** Where the server is, as a client is told. */
    String uri() {
        return uri(member);
    }

    /** Where its peers would reach the server. */
    String peerUri() {
        return member.peerUrl();
    }

    void line(String line) {
        lines.add(line);
    }

    /** Waits for an answer and keeps a line of it, or of the failure's text. */
    <T> void print(String label, Future<T> call, Function<T, Object> format) {
        try {
            lines.add(label + ": " + format.apply(call.get(TIMEOUT_SECONDS, TimeUnit.SECONDS)));
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            String text = cause.getMessage();
            lines.add(
                    label + " failed: " + (text == null ? cause.getClass().getSimpleName() : text));
        } catch (InterruptedException | TimeoutException e) {
            throw new AssertionError(label, e);
        }
    }

    /** Waits for an answer without which the story cannot go on. */
    public static <T> T await(Future<T> call) {
        try {
            return call.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException | TimeoutException | ExecutionException e) {
            throw new AssertionError(e);
        }
    }

    /** Completes with the first event of that kind a key ever had, perhaps one to come. */
    CompletableFuture<WatchEvent> event(ByteSequence key, WatchEvent.EventType kind) {
        CompletableFuture<WatchEvent> first = new CompletableFuture<>();
        Watch.Watcher watcher =
                client.getWatchClient()
                        .watch(
                                key,
                                WatchOption.builder().withRevision(firstRevision).build(),
                                Watch.listener(
                                        response ->
                                                response.getEvents().stream()
                                                        .filter(event ->
                                                                event.getEventType() == kind)
                                                        .forEach(first::complete),
                                        first::completeExceptionally));
        first.whenComplete((_, _) -> watcher.close());
        return first;
    }

    /** Grants a lease of a minute and returns its id. */
    long lease() {
        return await(client.getLeaseClient().grant(TIMEOUT_SECONDS)).getID();
    }

    public static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
