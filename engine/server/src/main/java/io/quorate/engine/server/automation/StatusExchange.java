package io.quorate.engine.server.automation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.helidon.http.HeaderNames;
import io.helidon.http.Status;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.Response;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.api.tls.TlsContexts;
import io.quorate.engine.node.automation.PeerStatus;
import io.quorate.engine.node.automation.StatusRequest;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Serves and fetches {@code GET /quorate/membership} on the peer URLs. Thread-safe.
 *
 * <p>A request can at most suspend follower commit, so only responses need to be trusted. Peer TLS
 * authenticates them. With a shared secret, a response also carries an HMAC-SHA256 of the request's
 * random challenge and the body. The body names its peer URL, so it can be neither replayed nor
 * relayed.
 */
public final class StatusExchange implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private static final String PATH = "/quorate/membership";
    private static final String ASKER_HEADER = "X-Quorate-Member-ID";
    private static final String RESTARTED_HEADER = "X-Quorate-Restarted";
    private static final String CHALLENGE_HEADER = "X-Quorate-Challenge";
    private static final String SIGNATURE_HEADER = "X-Quorate-Signature";
    private static final String ALGORITHM = "HmacSHA256";

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final int MAX_RESPONSE_BYTES = 1 << 20;

    private final Optional<Supplier<byte[]>> secret;
    private final HttpClient client;
    private final Map<String, String> flags;

    /** The values that authentic peers have last reported for the flags, by name and URL. */
    private final Map<String, Map<String, String>> peerFlags = new HashMap<>();

    /** The unfinished requests by URL. A DNS lookup can outlast any timeout. */
    private final Map<String, CompletableFuture<?>> inFlight = new ConcurrentHashMap<>();

    /** The requests of {@link #poll} whose responses have not been returned, by URL. */
    private final Map<String, CompletableFuture<Optional<PeerStatus>>> polls = new HashMap<>();

    /** The last logged error by URL. */
    private final Map<String, String> errors = new ConcurrentHashMap<>();

    /**
     * Creates an exchange.
     *
     * @param secret returns the current secret, which is not empty
     * @param flags the flags to compare with the peers, by name
     */
    public StatusExchange(
            Optional<TlsContexts> tls,
            Optional<Supplier<byte[]>> secret,
            Map<String, String> flags) {
        this.flags = Map.copyOf(flags);
        flags.keySet().forEach(name -> peerFlags.put(name, new ConcurrentHashMap<>()));
        this.secret = secret;
        this.client = new HttpClient(TlsLayer.forPeers(tls), TIMEOUT, 1);
    }

    /**
     * Returns the endpoint.
     *
     * @param statusForAsker returns this process's status for a request, if it has one
     */
    public HttpService endpoint(Function<StatusRequest, Optional<PeerStatus>> statusForAsker) {
        return rules ->
                rules.get(PATH, (request, response) -> respond(request, response, statusForAsker));
    }

    private void respond(
            ServerRequest request,
            ServerResponse response,
            Function<StatusRequest, Optional<PeerStatus>> statusForAsker) {
        String asker = header(request, ASKER_HEADER);
        long askerId = asker.matches("[0-9a-f]{1,16}") ? Long.parseUnsignedLong(asker, 16) : 0;
        boolean restarted = Boolean.parseBoolean(header(request, RESTARTED_HEADER));
        Optional<byte[]> body =
                statusForAsker
                        .apply(new StatusRequest(askerId, restarted))
                        .map(status -> AutomationJson.write(status, flags));
        if (body.isEmpty()) {
            PlainResponses.sendError(request, response, Status.SERVICE_UNAVAILABLE_503, "starting");
            return;
        }
        String signature = sign(asker, header(request, CHALLENGE_HEADER), body.get());
        if (!signature.isEmpty()) response.header(SIGNATURE_HEADER, signature);
        response.header(PlainResponses.APPLICATION_JSON).send(body.get());
    }

    private static String header(ServerRequest request, String name) {
        return request.headers().first(HeaderNames.create(name)).orElse("");
    }

    /** Returns the signature of a response, or an empty string if there is no secret. */
    private String sign(String asker, String challenge, byte[] body) {
        if (secret.isEmpty()) return "";
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(secret.get().get(), ALGORITHM));
            mac.update((asker + "\n" + challenge + "\n").getBytes(UTF_8));
            return HexFormat.of().formatHex(mac.doFinal(body));
        } catch (GeneralSecurityException e) {
            throw new AssertionError("every Java platform has " + ALGORITHM, e);
        }
    }

    /**
     * Asks peers in parallel, and returns the authentic responses by URL. Blocks for at most three
     * seconds.
     *
     * @param desiredUrls the peers whose failures are logged
     */
    public Map<String, PeerStatus> ask(
            List<String> urls, List<String> desiredUrls, StatusRequest asker) {
        Map<String, CompletableFuture<Optional<PeerStatus>>> requests = new HashMap<>();
        inFlight.values().removeIf(CompletableFuture::isDone);
        errors.keySet().removeIf(url -> !desiredUrls.contains(url) && !polls.containsKey(url));
        peerFlags.values().forEach(Map::clear);
        for (String url : urls) {
            if (inFlight.containsKey(url)) continue;
            var request = startFetch(url, asker, desiredUrls.contains(url));
            inFlight.put(url, request);
            requests.put(
                    url,
                    request.copy()
                            .completeOnTimeout(
                                    Optional.empty(), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
        }
        Map<String, PeerStatus> statuses = new HashMap<>();
        requests.forEach(
                (url, request) -> request.join().ifPresent(status -> statuses.put(url, status)));
        return statuses;
    }

    /**
     * Returns the authentic responses that have arrived since the last call, by URL, and asks those
     * peers again that have no request in flight. Does not block. Only the thread that calls {@link
     * #ask} may call it.
     */
    public Map<String, PeerStatus> poll(List<String> urls, StatusRequest asker) {
        Map<String, PeerStatus> statuses = new HashMap<>();
        polls.keySet().retainAll(urls);
        for (String url : urls) {
            var request = polls.get(url);
            if (request != null && !request.isDone()) continue;
            if (request != null) request.join().ifPresent(status -> statuses.put(url, status));
            polls.put(url, startFetch(url, asker, true));
        }
        return statuses;
    }

    private CompletableFuture<Optional<PeerStatus>> startFetch(
            String url, StatusRequest asker, boolean logFailure) {
        return CompletableFuture.supplyAsync(
                () -> tryFetch(url, asker, logFailure),
                MemberScope.virtualThread().name("membership-status")::start);
    }

    /** Returns the values of a flag in the responses to the last {@link #ask}, by URL. */
    public Map<String, String> peerValues(String flag) {
        return Map.copyOf(peerFlags.getOrDefault(flag, Map.of()));
    }

    private Optional<PeerStatus> tryFetch(String url, StatusRequest asker, boolean logFailure) {
        try {
            PeerStatus status = fetch(url, asker);
            errors.remove(url);
            return Optional.of(status);
        } catch (IOException | RuntimeException e) {
            String error = e.toString();
            if (logFailure && !error.equals(errors.put(url, error))) {
                LOG.log(
                        System.Logger.Level.INFO,
                        "no membership status from peer",
                        LogFields.of("peer-url", url, "error", error));
            }
            return Optional.empty();
        }
    }

    private PeerStatus fetch(String url, StatusRequest request) throws IOException {
        String asker = Long.toHexString(request.askerId());
        String challenge = UUID.randomUUID().toString();
        Response response =
                client.send(
                        MemberUrl.parse(url),
                        Request.of("GET", PATH, TIMEOUT)
                                .withHeader(ASKER_HEADER, asker)
                                .withHeader(
                                        RESTARTED_HEADER, String.valueOf(request.askerRestarted()))
                                .withHeader(CHALLENGE_HEADER, challenge)
                                .withMaxResponseBytes(MAX_RESPONSE_BYTES));
        if (response.status() != 200) {
            throw new IOException(
                    "status %d; the peer is starting, or does not use automatic membership"
                            .formatted(response.status()));
        }
        byte[] expected = sign(asker, challenge, response.body()).getBytes(UTF_8);
        byte[] actual = response.header(SIGNATURE_HEADER).orElse("").getBytes(UTF_8);
        if (secret.isPresent() && !MessageDigest.isEqual(expected, actual)) {
            throw new IOException(
                    "wrong signature; give all members the same --membership-secret-file");
        }
        PeerStatus status = AutomationJson.readStatus(response.body());
        if (status.peerUrl().equals(url)) {
            peerFlags.forEach((name, values) ->
                    values.put(url, AutomationJson.readFlag(response.body(), name)));
            return status;
        }
        throw new IOException(
                "the peer calls itself %s; check its name".formatted(status.peerUrl()));
    }

    @Override
    public void close() {
        client.close();
    }
}
