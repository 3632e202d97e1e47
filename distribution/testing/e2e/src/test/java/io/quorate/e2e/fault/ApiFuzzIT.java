package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.quorate.e2e.fault.FuzzV2Requests.Route;
import io.quorate.e2e.fault.FuzzV3Requests.Rpc;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stateful API fuzzing of a three-member cluster with mixed storage backends.
 *
 * <p>Each round sends every mutating request of gRPC, the JSON gateway, the console and the v2 API
 * in random order, with valid, borderline and malformed fields, and kills one member or all of them
 * with a request in flight. Invariants: no member exits or logs an unhandled exception, every
 * member restarts, hashes agree, the stored state can be read, and a snapshot saves and restores.
 *
 * <p>The default is one round; {@code -Dfuzz.seconds=N} adds rounds for N seconds. {@code -Dseed=N}
 * selects the requests, but not their timing or the member IDs.
 */
@Tag("nightly")
final class ApiFuzzIT {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int SECONDS = Integer.getInteger("fuzz.seconds", 0);
    private static final Path SOURCES = Path.of(System.getProperty("quorate.base", ""));

    /** A request that takes longer counts as rejected; it may still be applied. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final Duration LOCK_TIMEOUT = Duration.ofMillis(300);
    private static final int ROUNDS_PER_SNAPSHOT = 4;
    private static final int EXTRA_PASSES = 3;
    private static final int REQUESTS_WHILE_DOWN = 60;
    private static final int MAX_RECENT_EVENTS = 10;

    private static final Set<String> READ_ONLY_RPCS =
            Set.of(
                    "AuthStatus",
                    "Check",
                    "Hash",
                    "HashKV",
                    "Leader",
                    "LeaseLeases",
                    "LeaseTimeToLive",
                    "List",
                    "MemberList",
                    "Observe",
                    "Range",
                    "RangeStream",
                    "RoleGet",
                    "RoleList",
                    "Snapshot",
                    "Status",
                    "UserGet",
                    "UserList",
                    "Watch");

    /** Endpoints that render what the mutating requests stored. */
    private static final List<String> READ_ENDPOINTS =
            List.of(
                    "GET /metrics",
                    "GET /health",
                    "GET /v2/keys/?recursive=true",
                    "GET /v2/members",
                    "GET /v2/stats/leader",
                    "GET /v2/auth/users",
                    "GET /v2/auth/roles",
                    "POST /console/query/cluster",
                    "POST /console/query/accounts",
                    "POST /console/query/leases",
                    "POST /console/query/queues");

    private static final MethodDescriptor.Marshaller<byte[]> RAW_MARSHALLER =
            new MethodDescriptor.Marshaller<>() {
                @Override
                public InputStream stream(byte[] bytes) {
                    return new ByteArrayInputStream(bytes);
                }

                @Override
                public byte[] parse(InputStream stream) {
                    try {
                        return stream.readAllBytes();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            };

    /** One kind of request on one API. */
    private record Operation(
            String api, String name, boolean changesMembership, Supplier<Request> generator) {}

    /** A generated request; sending it returns the error, or an empty string on success. */
    private record Request(String description, Function<Member, String> sender) {}

    @RegisterExtension final Members members = Members.perTest();

    private final Random random = new Random(SEED);
    private final FuzzValues values = new FuzzValues(random);
    private final Deque<String> recentEvents = new ArrayDeque<>();
    private final Map<String, Integer> counts = new TreeMap<>();
    private final Set<String> acceptedOperations = new TreeSet<>();
    private HttpClient http;
    private FuzzCluster cluster;

    @Test
    void everyMutatingRpcHasAGenerator() throws IOException {
        Set<String> declaredRpcs =
                findInSources("api/proto/src/main/protobuf", "(?m)^\\s*rpc (\\w+)", false);
        declaredRpcs.removeAll(READ_ONLY_RPCS);

        assertEquals(
                declaredRpcs, toSortedSet(FuzzV3Requests.MUTATING_RPCS.stream().map(Rpc::name)));
    }

    @Test
    void everyMutatingV2RouteHasAGenerator() throws IOException {
        String handler = "(?s)@(?:PUT|POST|DELETE|PATCH)\\b.*?public \\w+ (\\w+)\\(";

        assertEquals(
                findInSources("engine/services/v2/src/main/java", handler, true),
                toSortedSet(Stream.of(Route.values()).map(route -> route.handler)));
    }

    private static Set<String> toSortedSet(Stream<String> names) {
        return names.collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the first group of every match in the files below a source directory. */
    private static Set<String> findInSources(
            String directory, String regex, boolean prefixWithClassName) throws IOException {
        Set<String> found = new TreeSet<>();
        try (Stream<Path> files = Files.walk(SOURCES.resolve(directory))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String prefix =
                        prefixWithClassName
                                ? file.getFileName().toString().replace(".java", ".")
                                : "";
                Pattern.compile(regex)
                        .matcher(Files.readString(file))
                        .results()
                        .forEach(match -> found.add(prefix + match.group(1)));
            }
        }
        return found;
    }

    @Test
    void clusterSurvivesArbitraryRequestsAndKills() {
        System.out.printf("API fuzzer: -Dseed=%d -Dfuzz.seconds=%d%n", SEED, SECONDS);
        http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        try (FuzzCluster startedCluster = new FuzzCluster(members)) {
            cluster = startedCluster;
            fuzz();
        } catch (AssertionError e) {
            throw new AssertionError(
                    "-Dseed=%d; last requests:%n%s%n%s"
                            .formatted(SEED, String.join("\n", recentEvents), e.getMessage()),
                    e);
        } finally {
            http.shutdownNow();
            System.out.println("API fuzzer: " + counts);
        }
    }

    private void fuzz() {
        String rootUserJson =
                "{\"user\":\"root\",\"password\":\"" + FuzzCluster.ROOT_PASSWORD + "\"}";
        Request addV2Root =
                httpRequest(
                        "PUT",
                        "/v2/auth/users/root",
                        "application/json",
                        utf8(rootUserJson),
                        TIMEOUT);
        Wait.until(() -> addV2Root.sender.apply(anyMember()).isEmpty(), () -> ": no v2 root");
        List<Operation> operations = operations();
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        boolean lastRound = false;
        for (int round = 1; !lastRound; round++) {
            // Restarts take most of the time, so later rounds send more requests per kill.
            for (int pass = 0; round > 1 && pass < EXTRA_PASSES; pass++) {
                Collections.shuffle(operations, random);
                operations.forEach(this::sendRequest);
            }
            Collections.shuffle(operations, random);
            runRound(operations);
            cluster.reset();
            cluster.assertEqualHashes();
            assertEndpointsReadable();
            incrementCount("rounds");
            lastRound = System.nanoTime() - deadlineNanos >= 0;
            if (lastRound || round % ROUNDS_PER_SNAPSHOT == 0) {
                cluster.assertSnapshotRestores(anyMember(), values.oneOf("file", "xodus"));
                incrementCount("snapshots restored");
            }
        }
        cluster.assertMembersAlive();
        cluster.assertNoUnhandledExceptions();
        for (String api : List.of("grpc", "json", "console", "v2")) {
            assertTrue(counts.containsKey(api + " accepted"), api + " accepted no request");
        }
        Set<String> neverAccepted = toSortedSet(operations.stream().map(Operation::name));
        neverAccepted.removeAll(acceptedOperations);
        System.out.println("API fuzzer: never accepted: " + neverAccepted);
    }

    /**
     * Asserts that each read endpoint succeeds on at least one member, whatever data has been
     * stored.
     */
    private void assertEndpointsReadable() {
        for (String endpoint : READ_ENDPOINTS) {
            Request request = readRequest(endpoint, Duration.ofSeconds(30));
            Wait.until(
                    () ->
                            cluster.running().stream()
                                    .map(request.sender)
                                    .anyMatch(ApiFuzzIT::isServed),
                    () -> ": " + endpoint + ": " + request.sender.apply(anyMember()));
        }
    }

    /** A single borderline name exceeds the limit of the console's account list. */
    private static boolean isServed(String error) {
        return error.isEmpty() || error.contains("too many users and permissions to show");
    }

    private Request readRequest(String endpoint, Duration timeout) {
        String[] parts = endpoint.split(" ");
        byte[] body = utf8(parts[0].equals("GET") ? "" : "{}");
        return httpRequest(parts[0], parts[1], "application/json", body, timeout);
    }

    private void runRound(List<Operation> operations) {
        int killAt = operations.size() / 2 + values.nextInt(operations.size() / 2);
        for (int i = 0; i < operations.size(); i++) {
            if (i == killAt) killDuringRequest(operations.get(i), operations);
            else sendRequest(operations.get(i));
        }
    }

    /** Sends a request, and reverts its effect if that would block the requests that follow. */
    private void sendRequest(Operation operation) {
        Member recipient = anyMember();
        String error = generate(operation, recipient).sender.apply(recipient);
        cluster.assertMembersAlive();
        incrementCount(operation.api + (error.isEmpty() ? " accepted" : " rejected"));
        if (error.isEmpty()) acceptedOperations.add(operation.name);
        cluster.reauthenticateIfNeeded(recipient, error);
        // Keep at most one unstarted voter, so that the three running members remain a quorum even
        // if another is added.
        if (operation.changesMembership) cluster.limitUnstartedMembers(1);
        if (error.contains("corrupt cluster") || error.contains("space exceeded")) {
            if (values.withPercentChance(30)) cluster.disarmAlarms();
        }
    }

    private void killDuringRequest(Operation inFlightOperation, List<Operation> operations) {
        cluster.limitUnstartedMembers(0);
        List<Member> victims =
                values.withPercentChance(25) ? cluster.running() : List.of(anyMember());
        Member recipient = anyMember();
        Request request = generate(inFlightOperation, recipient);
        var responseFuture =
                CompletableFuture.supplyAsync(
                        () -> request.sender.apply(recipient), Thread::startVirtualThread);
        LockSupport.parkNanos(values.nextInt(5_000_000));
        for (Member victim : victims) {
            cluster.kill(victim);
            recordEvent("kill -9 " + victim.name());
            incrementCount("kills");
        }
        responseFuture.join();
        // Skip this if the request in flight may have added a voter, because the two remaining
        // members would not be a quorum.
        if (victims.size() == 1 && !inFlightOperation.changesMembership) {
            for (int i = 0; i < REQUESTS_WHILE_DOWN; i++) {
                Operation operation = values.oneOf(operations);
                if (!operation.changesMembership) sendRequest(operation);
            }
        }
        cluster.restartKilledMembers();
        cluster.limitUnstartedMembers(1);
    }

    private Request generate(Operation operation, Member recipient) {
        Request request = operation.generator.get();
        recordEvent(recipient.name() + " " + operation.api + " " + request.description);
        return request;
    }

    private void recordEvent(String event) {
        if (recentEvents.size() == MAX_RECENT_EVENTS) recentEvents.removeFirst();
        recentEvents.add(event.substring(0, Math.min(event.length(), 300)));
    }

    private void incrementCount(String event) {
        counts.merge(event, 1, Integer::sum);
    }

    private Member anyMember() {
        return values.oneOf(cluster.running());
    }

    // ---- requests

    /** Returns the operations of one round, each repeated according to its weight. */
    private List<Operation> operations() {
        var v3 = new FuzzV3Requests(values, cluster);
        var v2 = new FuzzV2Requests(values, cluster);
        List<Operation> operations = new ArrayList<>();
        for (Rpc rpc : FuzzV3Requests.MUTATING_RPCS) {
            Map<String, Supplier<Request>> generatorsByApi = new TreeMap<>();
            generatorsByApi.put("grpc", () -> grpcRequest(rpc, v3.next(rpc)));
            generatorsByApi.put("json", () -> jsonRequest("/v3", rpc, v3.next(rpc)));
            if (consoleServes(rpc)) {
                generatorsByApi.put("console", () -> jsonRequest("/console/v3", rpc, v3.next(rpc)));
            }
            generatorsByApi.forEach((api, generator) ->
                    operations.addAll(
                            Collections.nCopies(
                                    rpc.weight(),
                                    new Operation(
                                            api, rpc.name(), rpc.changesMembership(), generator))));
        }
        for (Route route : Route.values()) {
            Supplier<Request> generator = () -> v2Request(route, v2.next(route));
            operations.addAll(
                    Collections.nCopies(
                            route.weight,
                            new Operation(
                                    "v2", route.handler, route.changesMembership(), generator)));
        }
        for (String read : READ_ENDPOINTS) {
            Request request = readRequest(read, TIMEOUT);
            operations.add(new Operation("read", read, false, () -> request));
        }
        return operations;
    }

    /**
     * Returns whether the console serves an RPC. This is probed with invalid JSON, so that RPCs
     * added to the console later are fuzzed too.
     */
    private boolean consoleServes(Rpc rpc) {
        Request probe =
                httpRequest(
                        "POST",
                        "/console/v3" + rpc.path(),
                        "application/json",
                        utf8("["),
                        Duration.ofSeconds(60));
        return !probe.sender.apply(anyMember()).startsWith("404");
    }

    private Request grpcRequest(Rpc rpc, Message message) {
        var method =
                rpc.method().toBuilder(RAW_MARSHALLER, RAW_MARSHALLER)
                        .setType(MethodDescriptor.MethodType.UNARY)
                        .build();
        byte[] body = sometimesCorrupt(message.toByteArray(), rpc.changesMembership());
        return new Request(
                rpc.name() + " " + FuzzV3Requests.toJson(message),
                recipient -> {
                    try {
                        cluster.call(
                                recipient, method, body, rpc.mayBlock() ? LOCK_TIMEOUT : TIMEOUT);
                        return "";
                    } catch (StatusRuntimeException e) {
                        return e.getMessage();
                    }
                });
    }

    private Request jsonRequest(String prefix, Rpc rpc, Message message) {
        byte[] body =
                sometimesCorrupt(utf8(FuzzV3Requests.toJson(message)), rpc.changesMembership());
        return httpRequest(
                "POST",
                prefix + rpc.path(),
                "application/json",
                body,
                rpc.mayBlock() ? LOCK_TIMEOUT : TIMEOUT);
    }

    private Request v2Request(Route route, FuzzV2Requests.Request request) {
        byte[] body = sometimesCorrupt(utf8(request.body()), route.changesMembership());
        return httpRequest(
                request.method(), request.target(), request.contentType(), body, TIMEOUT);
    }

    /**
     * Occasionally corrupts a request body. For a membership change, only the first byte is
     * corrupted, because a mutated URL could name another host.
     */
    private byte[] sometimesCorrupt(byte[] body, boolean changesMembership) {
        if (!values.withPercentChance(8)) return body;
        if (!changesMembership || body.length == 0) return values.corrupt(body);
        body[0] = 0;
        return body;
    }

    private Request httpRequest(
            String method, String target, String type, byte[] body, Duration timeout) {
        String bodyPrefix = new String(body, 0, Math.min(body.length, 300), StandardCharsets.UTF_8);
        return new Request(
                method + " " + target + " " + bodyPrefix,
                recipient -> {
                    String origin = "http://" + recipient.endpoint();
                    HttpRequest.Builder request =
                            HttpRequest.newBuilder(URI.create(origin + target))
                                    .method(method, HttpRequest.BodyPublishers.ofByteArray(body))
                                    .header("Content-Type", type);
                    if (target.startsWith("/console/")) {
                        request.header("Origin", origin).header("X-Quorate-Console", "1");
                    }
                    if (target.startsWith("/v2/")) {
                        byte[] credentials = utf8("root:" + FuzzCluster.ROOT_PASSWORD);
                        request.header(
                                "Authorization",
                                "Basic " + Base64.getEncoder().encodeToString(credentials));
                    } else if (!cluster.token().isEmpty()) {
                        request.header("Authorization", cluster.token());
                    }
                    return send(request.build(), timeout);
                });
    }

    private String send(HttpRequest request, Duration timeout) {
        var responseFuture = http.sendAsync(request, HttpResponse.BodyHandlers.ofString());
        try {
            var response =
                    responseFuture
                            .copy()
                            .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                            .join();
            return response.statusCode() < 300 ? "" : response.statusCode() + " " + response.body();
        } catch (CompletionException e) {
            responseFuture.cancel(true);
            return e.toString();
        }
    }

    private static byte[] utf8(String string) {
        return string.getBytes(StandardCharsets.UTF_8);
    }
}
