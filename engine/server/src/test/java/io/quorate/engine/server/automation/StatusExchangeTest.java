package io.quorate.engine.server.automation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.helidon.http.HeaderNames;
import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.Response;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.http.server.HttpListener;
import io.quorate.engine.node.automation.PeerStatus;
import io.quorate.engine.node.automation.StatusRequest;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Tests the exchange of statuses over real sockets, with an attacker in between. */
@Timeout(120)
class StatusExchangeTest {
    private static final String PATH = "/quorate/membership";
    private static final String ASKER = "X-Quorate-Member-ID";
    private static final String RESTARTED = "X-Quorate-Restarted";
    private static final String CHALLENGE = "X-Quorate-Challenge";
    private static final String SIGNATURE = "X-Quorate-Signature";
    private static final StatusRequest REQUEST = new StatusRequest(-2, true);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final HttpClient proxyClient = new HttpClient(TlsLayer.DEFAULT, TIMEOUT, 1);

    /** The URL that the peer reports as its own; empty while it is starting. */
    private volatile String peerUrl = "";

    private volatile Attack attack = Attack.NONE;
    private volatile Response recorded;

    private enum Attack {
        NONE,
        REPLAY,
        CHANGE_BODY,
        CHANGE_ASKER,
        DROP_SIGNATURE
    }

    @AfterEach
    void closeAll() throws Exception {
        proxyClient.close();
        for (AutoCloseable resource : resources.reversed()) resource.close();
    }

    @Test
    void statusIsForTheAskerAndNeedsNoSecret() throws Exception {
        peerUrl = startPeer("");
        assertAccepted(exchange(""), peerUrl);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "other"})
    void peerWithMissingOrWrongSecretIsIgnored(String peerSecret) throws Exception {
        peerUrl = startPeer(peerSecret);
        assertAccepted(exchange(peerSecret), peerUrl);

        assertIgnored(exchange("secret"), peerUrl);
    }

    @Test
    void startingAndUnreachablePeersAreLeftOut() throws Exception {
        String url = startPeer("secret");
        StatusExchange exchange = exchange("secret");
        assertIgnored(exchange, url);

        peerUrl = url;
        assertAccepted(exchange, url, "http://127.0.0.1:1");
    }

    @Test
    void responseRelayedFromAnotherUrlIsIgnored() throws Exception {
        peerUrl = startPeer("secret");
        StatusExchange exchange = exchange("secret");
        assertAccepted(exchange, peerUrl);

        assertIgnored(exchange, startProxy(peerUrl));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void forgedResponseIsIgnored(Attack forgery) throws Exception {
        peerUrl = startProxy(startPeer("secret"));
        StatusExchange exchange = exchange("secret");
        assertAccepted(exchange, peerUrl);

        attack = forgery;

        assertIgnored(exchange, peerUrl);
    }

    /** Retries, because a request can time out on a loaded machine. */
    private void assertAccepted(StatusExchange exchange, String... urls) throws Exception {
        var expected = Map.of(peerUrl, statusFor(REQUEST));
        Wait.until(() -> expected.equals(exchange.ask(List.of(urls), List.of(), REQUEST)));
    }

    private static void assertIgnored(StatusExchange exchange, String url) {
        assertEquals(Map.of(), exchange.ask(List.of(url), List.of(url), REQUEST));
    }

    /** Every asker but the test's has been removed. */
    private PeerStatus statusFor(StatusRequest asker) {
        return new PeerStatus.Running(
                peerUrl,
                1,
                new ExistingCluster(1, List.of()),
                false,
                1,
                3,
                Optional.empty(),
                !asker.equals(REQUEST),
                false,
                new PeerStatus.LogState(1, new EntryId(1, 1), false),
                Optional.empty());
    }

    /** An empty secret stands for none. */
    private StatusExchange exchange(String secret) {
        var exchange =
                new StatusExchange(
                        Optional.empty(),
                        secret.isEmpty()
                                ? Optional.empty()
                                : Optional.of(() -> secret.getBytes(UTF_8)),
                        Map.of());
        resources.add(exchange);
        return exchange;
    }

    private String startPeer(String secret) {
        return listen(
                exchange(secret)
                        .endpoint(asker ->
                                peerUrl.isEmpty()
                                        ? Optional.empty()
                                        : Optional.of(statusFor(asker))));
    }

    /** Starts a proxy that does not know the secret, and carries out the current attack. */
    private String startProxy(String target) {
        return listen(rules ->
                rules.get(
                        PATH,
                        (request, response) -> {
                            if (attack != Attack.REPLAY) recorded = forward(request, target);
                            String body = new String(recorded.body(), UTF_8);
                            if (attack == Attack.CHANGE_BODY) body = body.replace("false", "true");
                            if (attack != Attack.DROP_SIGNATURE) {
                                response.header(
                                        SIGNATURE, recorded.header(SIGNATURE).orElseThrow());
                            }
                            response.send(body.getBytes(UTF_8));
                        }));
    }

    private Response forward(ServerRequest request, String target) throws IOException {
        return proxyClient.send(
                MemberUrl.parse(target),
                Request.of("GET", PATH, TIMEOUT)
                        .withHeader(
                                ASKER, attack == Attack.CHANGE_ASKER ? "7" : header(request, ASKER))
                        .withHeader(RESTARTED, header(request, RESTARTED))
                        .withHeader(CHALLENGE, header(request, CHALLENGE)));
    }

    private static String header(ServerRequest request, String name) {
        return request.headers().first(HeaderNames.create(name)).orElseThrow();
    }

    private String listen(HttpService service) {
        HttpListener listener =
                HttpListener.start(
                        MemberUrl.parse("http://127.0.0.1:0"),
                        HttpRouting.builder().register(service),
                        Optional.empty(),
                        false,
                        _ -> {});
        resources.add(listener);
        return listener.boundUrl().text();
    }
}
