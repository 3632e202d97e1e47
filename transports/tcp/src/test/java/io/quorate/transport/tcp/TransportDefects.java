package io.quorate.transport.tcp;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.transport.tcp.InterceptedTransport.Call;
import io.quorate.transport.tcp.InterceptedTransport.Interceptor;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/** Deliberate violations of the transport SPI, each with the TCK tests that must detect it. */
final class TransportDefects {
    static final List<Defect> ALL = new ArrayList<>();

    static {
        add(
                "truncates large messages",
                "send",
                c ->
                        c.proceedWith(
                                1,
                                Arrays.copyOf(
                                        c.<byte[]>arg(1),
                                        Math.min(c.<byte[]>arg(1).length, 1 << 20))),
                "messagesOfAllSizesArriveIntact",
                "messagesAndSnapshotsAreDeliveredOverTls");
        add("does not count sent bytes", "sent", c -> null, "messagesOfAllSizesArriveIntact");
        add(
                "does not count received bytes",
                "received",
                c -> null,
                "messagesOfAllSizesArriveIntact");
        add(
                "does not count drops",
                "sendFailed",
                c -> null,
                "stalledPeerIsIsolatedAndItsQueueIsBounded");
        add("does not record round trips", "roundTrip", c -> null, "roundTripsAreMeasured");
        add("does not record disconnects", "disconnected", c -> null, "connectionStateIsReported");
        add(
                "is never connected",
                "connectedSince",
                c -> OptionalLong.empty(),
                "messagesFlowInBothDirections");
        add(
                "is always newly connected",
                "connectedSince",
                c -> OptionalLong.of(System.nanoTime()),
                "connectionStateIsReported",
                "sendToUnknownPeerIsIgnored");
        add(
                "delivers its pings",
                "onMessages",
                c ->
                        c.proceedWith(
                                1,
                                Stream.concat(
                                                c.<List<byte[]>>arg(1).stream(),
                                                Stream.of(
                                                        "__ping__"
                                                                .getBytes(StandardCharsets.UTF_8)))
                                        .toList()),
                "onlySentMessagesAreDelivered");
        add(
                "sends twice",
                "send",
                c -> {
                    c.proceed();
                    return c.proceed();
                },
                "concurrentMessagesArriveIntactAndAtMostOnce");
        add(
                "sends the start of a batch",
                "sendAll",
                c ->
                        c.proceedWith(
                                1, List.of(Arrays.copyOf(c.<List<byte[]>>arg(1).getFirst(), 4096))),
                "batchedMessagesToStalledPeerAreNeverTruncated",
                "batchedMessagesToStalledTlsPeerAreNeverTruncated",
                "wholeBatchArrivesAlthoughCallerReusesList");
        add(
                "delivers damaged frames",
                "receiveFailed",
                c -> {
                    c.real(TransportHandler.class).onMessage(c.arg(0), new byte[200]);
                    return null;
                },
                "corruptedMessagesAreNeverDelivered");
        add(
                "does not report drops",
                "onUnreachable",
                c -> null,
                "deliveryStartsOncePeerIsListening",
                "peerWithoutValidUrlIsUnreachableUntilItIsUpdated");
        add(
                "blocks while its queue is full",
                "sendFailed",
                c -> {
                    LockSupport.parkNanos(50_000_000);
                    return null;
                },
                "sendNeverBlocks");
        add(
                "ignores the queue limit",
                "sendQueueBytes",
                c -> 1L << 30,
                "sendQueueIsLimitedByEnvironment");
        add(
                "ignores the receive limit",
                "maxReceiveBytes",
                c -> 1 << 30,
                "messageAboveReceiveLimitIsRejected");
        add(
                "ignores the connection limit",
                "maxInboundConnections",
                c -> 1024,
                "inboundConnectionsAreLimited",
                "peersCountTowardConnectionLimit",
                "handshakesCountTowardConnectionLimit",
                "tlsHandshakesCountTowardConnectionLimit");
        add(
                "has a receive budget for each of two peers",
                "maxReceiveBytes",
                c -> 2 * c.<Integer>proceed(),
                "receiveLimitIsSharedByConnections");
        add(
                "leaks connection slots",
                "serve",
                c -> {
                    c.proceed();
                    new CountDownLatch(1).await(1, TimeUnit.MINUTES);
                    return null;
                },
                "closedConnectionsDoNotCountTowardLimit",
                "returnFromHttpFallbackEndsConnectionAndPendingRead");
        add(
                "queues received messages",
                "onMessages",
                c -> c.withCopiedList(1).proceedLater(),
                "blockedHandlerAppliesBackpressure",
                "handlerIsNotCalledAfterCloseUnderLoad");
        add(
                "ignores removals",
                "removePeer",
                c -> null,
                "removedPeerReceivesNoMessages",
                "removedPeerIsNoLongerDialed",
                "removePeerDiscardsQueue",
                "removedMemberIsNotified");
        add(
                "ignores close",
                "close",
                c -> null,
                "closeUnbindsAddressAndStopsCallbacks",
                "closeEndsHttpConnections",
                "closeFailsSnapshotInProgress",
                "snapshotToUnknownPeerFails");
        add(
                "keeps the first URLs",
                "putPeer",
                c -> c.first("putPeer").proceed(),
                "updatedUrlsAreUsed");
        add(
                "uses one URL",
                "putPeer",
                c -> withUrls(c, urls -> urls.subList(0, 1)),
                "failsOverToNextUrl",
                "invalidUrlsAreSkipped");
        add("reverses URLs", "putPeer", c -> withUrls(c, List::reversed), "urlsAreTriedInOrder");
        add(
                "ignores the scheme",
                "putPeer",
                c -> withUrls(c, urls -> List.of(urls.getFirst().replace("https", "http"))),
                "httpsUrlIsNeverDialedInPlaintext");
        add(
                "verifies the address instead of the host",
                "putPeer",
                c ->
                        withUrls(
                                c,
                                urls -> List.of(urls.getFirst().replace("localhost", "127.0.0.1"))),
                "serverCertificateForAnotherHostIsRejected");
        add(
                "gives up",
                "settings",
                c -> settings(Map.of("backoff-min", "10m", "backoff-max", "10m")),
                "reconnectsAfterLongOutage",
                "reconnectsAfterConnectionIsDropped");
        add(
                "does not back off",
                "settings",
                c -> settings(Map.of("backoff-min", "1ms", "backoff-max", "1ms")),
                "reconnectionBacksOff");
        add(
                "gives up after 50 dials",
                "onUnreachable",
                c -> {
                    if (c.count() > 50) c.real(Transport.class).removePeer(c.arg(0));
                    return c.proceed();
                },
                "backoffNeitherEndsNorOverflows");
        ALL.add(
                new Defect(
                        "stops backing off after 64 dials",
                        Map.of(
                                "settings",
                                c -> settings(Map.of("backoff-min", "1ms", "backoff-max", "1ms")),
                                "onUnreachable",
                                c -> {
                                    if (c.count() < 64) Thread.sleep(200);
                                    return c.proceed();
                                }),
                        "backoffNeitherEndsNorOverflows"));
        add(
                "parses URLs with java.net.URI",
                "putPeer",
                c ->
                        withUrls(
                                c,
                                urls ->
                                        urls.stream()
                                                .filter(url -> URI.create(url).getHost() != null)
                                                .toList()),
                "hostNameMayContainUnderscore");
        ALL.add(onEngine("omits the client's address", null));
        ALL.add(onEngine("passes the client's host name", "localhost"));
        add(
                "has no timeouts",
                "settings",
                c -> settings(Map.of("idle-timeout", "10m", "connect-timeout", "10m")),
                "stalledConnectionTimesOutAndReconnects",
                "snapshotFailsWhenPeerStalls",
                "garbageAndIdleConnectionsDoNotAffectPeers");
        add("ignores settings", "settings", c -> settings(Map.of()), "unknownSettingIsRejected");
        add(
                "sends only on connections that it dials",
                "send",
                c -> c.first("admit") == null ? c.proceed() : null,
                "messagesFlowInBothDirectionsIfOneAddressIsRefused",
                "messagesFlowInBothDirectionsIfOneAddressDoesNotRespond",
                "messagesFlowInBothDirectionsOverTlsIfOneAddressBelongsToAnotherMember",
                "eitherMemberCanBeTheOnlyDialer");
        add(
                "reports no peer down",
                "onPeerDown",
                c -> null,
                "stoppedPeerIsReportedDown",
                "stoppedPeerThatCouldNotDialIsReportedDown");
        add(
                "reports each disconnect as down",
                "disconnected",
                c -> {
                    c.real(TransportHandler.class).onPeerDown(c.arg(0));
                    return null;
                },
                "peerThatAcceptsConnectionsIsNotReportedDown",
                "peerWhoseMessagesArriveIsNotReportedDown");
        add(
                "ignores the cluster ID",
                "clusterId",
                c -> 1L,
                "clusterIdMismatchIsRejectedOnBothSides");
        add(
                "truncates the cluster ID",
                "clusterId",
                c -> c.<Long>proceed() & 0xffffffffL,
                "identityIsTransmittedInFull");
        add("ignores the version", "version", c -> "3.7.1", "differentMajorVersionIsRejected");
        add(
                "compares whole versions",
                "version",
                c -> c.<String>proceed().replace(".", ""),
                "differentMinorVersionIsAccepted");
        add("admits every member", "admit", c -> Optional.empty(), "removedMemberIsNotified");
        add(
                "reports one reason",
                "onRejected",
                c -> c.proceedWith(1, RejectionReason.REMOVED),
                "memberIdMismatchIsRejected",
                "differentTransportIsRejectedWithExplanation");
        add(
                "ignores TLS",
                "secure",
                c -> false,
                "plaintextMemberCannotConnectToTlsMember",
                "httpFallbackRequiresClientCertificate",
                "transportWithoutTlsSupportRejectsTlsConfiguration");
        add("uses TLS on all addresses", "secure", c -> true, "tlsIsSelectedPerAddress");
        add(
                "ignores the server parameters",
                "serverParameters",
                c -> new SSLParameters(),
                "untrustedCertificateIsRejected",
                "httpFallbackRequiresClientCertificate",
                "onlyConfiguredProtocolVersionsAreEnabled");
        add(
                "ignores the client parameters",
                "clientParameters",
                c -> new SSLParameters(),
                "onlyConfiguredCipherSuitesAreEnabled");
        add(
                "caches the server context",
                "server",
                c -> c.cached(),
                "newConnectionsUseRenewedCertificates",
                "connectionsFailWhileKeyIsUnreadable");
        add(
                "caches the client context",
                "client",
                c -> c.cached(),
                "newConnectionsUseRenewedCertificates");
        add("trusts every server", "client", c -> trustingContext(), "untrustedServerIsRejected");
        add(
                "serves no HTTP",
                "httpFallback",
                c -> Optional.empty(),
                "httpRequestOnPeerAddressReachesFallback");
        add(
                "binds no Unix socket",
                "unixListenUrls",
                c -> List.of(),
                "messagesArriveOverUnixSocket");
        add(
                "ignores SO_REUSEPORT",
                "reusePort",
                c -> false,
                "reusePortAllowsTwoTransportsOnOnePort");
        add(
                "omits the address",
                "open",
                c -> {
                    try {
                        return c.proceed();
                    } catch (TransportException e) {
                        throw new TransportException("cannot bind", null);
                    }
                },
                "bindErrorIncludesAddress");
        add(
                "leaks a thread",
                "open",
                c -> {
                    Thread.ofPlatform()
                            .daemon()
                            .start(() -> LockSupport.parkNanos(TimeUnit.MINUTES.toNanos(1)));
                    return c.proceed();
                },
                "failedOpenReleasesAddressesAndThreads");
        add(
                "does not wait for the receiver",
                "sendSnapshot",
                c -> {
                    c.proceed();
                    return CompletableFuture.completedFuture(null);
                },
                "snapshotFailsWhenReceiverRejectsIt",
                "snapshotFailsWhenReceiverRejectsItAfterReading",
                "snapshotFailsWhenPeerDisconnects",
                "senderWaitsForSlowSnapshotInstallation");
        add(
                "holds back messages for a snapshot",
                "send",
                c -> c.first("sendSnapshot") == null ? c.proceed() : null,
                "snapshotTransferDoesNotBlockMessages");
        add(
                "writes on a virtual thread",
                "writeTo",
                c -> c.proceedLater().get(),
                "snapshotIsWrittenOnAPlatformThread");
        add(
                "pads snapshots",
                "writeTo",
                c -> {
                    c.proceed();
                    c.<OutputStream>arg(0).write(0);
                    return null;
                },
                "emptySnapshotArrives",
                "snapshotArrivesIntactAlthoughBodyReusesBuffer");
        add(
                "ignores a failure of the body",
                "writeTo",
                c -> {
                    try {
                        return c.proceed();
                    } catch (IOException | RuntimeException e) {
                        return null;
                    }
                },
                "snapshotIsDiscardedWhenSenderFails",
                "snapshotFailsWhenBodyThrowsUncheckedException");
        add(
                "buffers snapshots",
                "onSnapshot",
                c ->
                        c.proceedWith(
                                2, new ByteArrayInputStream(c.<InputStream>arg(2).readAllBytes())),
                "blockedSnapshotReceiverHoldsBackSnapshotButNotMessages");
        add(
                "takes an error for the end",
                "onSnapshot",
                c -> c.proceedWith(2, ignoringErrors(c.arg(2))),
                "corruptedSnapshotIsNeverAccepted",
                "disconnectIsNotEndOfSnapshot");
    }

    private TransportDefects() {}

    record Defect(String name, Map<String, Interceptor> interceptors, String test) {}

    private static void add(String name, String method, Interceptor interceptor, String... tests) {
        for (String test : tests) ALL.add(new Defect(name, Map.of(method, interceptor), test));
    }

    /** Returns a transport that accepts TLS with an {@code SSLEngine} for the given peer host. */
    static Defect onEngine(String name, String peerHost) {
        return new Defect(
                name,
                new EngineTerminator(peerHost).interceptors(),
                "httpFallbackRequiresClientCertificate");
    }

    private static Settings settings(Map<String, String> values) {
        return new Settings("transport", values);
    }

    private static Object withUrls(Call call, UnaryOperator<List<String>> change) throws Exception {
        Peer peer = call.arg(0);
        return call.proceedWith(0, new Peer(peer.memberId(), change.apply(peer.urls())));
    }

    private static InputStream ignoringErrors(InputStream body) {
        return new FilterInputStream(body) {
            @Override
            public int read(byte[] bytes, int offset, int length) {
                try {
                    return super.read(bytes, offset, length);
                } catch (IOException e) {
                    return -1;
                }
            }
        };
    }

    private static SSLContext trustingContext() throws Exception {
        var trustAll =
                new X509TrustManager() {
                    @Override
                    public void checkClientTrusted(X509Certificate[] chain, String authType) {}

                    @Override
                    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

                    @Override
                    public X509Certificate[] getAcceptedIssuers() {
                        return new X509Certificate[0];
                    }
                };
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {trustAll}, null);
        return context;
    }
}
