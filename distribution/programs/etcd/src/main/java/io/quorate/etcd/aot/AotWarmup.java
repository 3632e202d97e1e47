package io.quorate.etcd.aot;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.optional.OptionalModules;
import io.quorate.api.tls.SelfSignedCertificates;
import io.quorate.api.tls.SelfSignedCertificates.CertificateFiles;
import io.quorate.cli.ProxyProvider;
import io.quorate.cli.flag.UsageException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.etcd.logging.JulConfig;
import io.quorate.etcd.logging.Log;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.ConfigLoader;
import io.quorate.server.internal.RunningServer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Training run from which the JVM records its AOT cache. Starts three members on loopback ports in
 * a temporary directory, runs {@link WarmupWorkload} against them (also over TLS and through the
 * gRPC proxy), and stops them. Run only by {@code QUORATE_AOT=record bin/etcd}.
 *
 * <p>The cache holds loaded classes and records which methods were compiled. Later JVMs compile
 * those methods on first use and skip the slow profiling phase, so the run must exercise both
 * leader and follower code.
 */
public final class AotWarmup {
    private static final int MEMBER_COUNT = 3;

    /**
     * The client timeout. It is long because the cache may be recorded on a heavily loaded build
     * machine.
     */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private AotWarmup() {}

    private record Member(String name, String plainUrl, String secureUrl, String peerUrl) {}

    public static void main(String[] args) throws Exception {
        JulConfig.install();
        Path directory = Files.createTempDirectory("quorate-warmup");
        List<RunningServer> servers = new ArrayList<>();
        try {
            Optional<CertificateFiles> certificateFiles = createCertificate(directory);
            List<Member> members = allocateMembers();
            for (Member member : members) {
                servers.add(
                        RunningServer.start(
                                serverConfig(member, members, certificateFiles, directory),
                                _ -> {}));
            }
            servers.forEach(server -> server.ready().join());
            runWorkload(members, certificateFiles);
        } catch (IOException | RuntimeException e) {
            // An election or a timeout on a loaded machine can fail a request. A partial run still
            // yields a useful cache.
            Log.process().warn("AOT training run ended early", "error", e);
        } finally {
            servers.forEach(RunningServer::close);
            DurableFiles.deleteTree(directory);
        }
    }

    /** Returns empty in a build without the generator, which then trains without TLS. */
    private static Optional<CertificateFiles> createCertificate(Path directory) throws Exception {
        if (!SelfSignedCertificates.canGenerate()) return Optional.empty();
        return Optional.of(
                SelfSignedCertificates.loadOrGenerate(directory, List.of("127.0.0.1"), 1));
    }

    private static ServerConfig serverConfig(
            Member member,
            List<Member> members,
            Optional<CertificateFiles> certificateFiles,
            Path directory)
            throws UsageException {
        String initialCluster =
                members.stream()
                        .map(peer -> peer.name + "=" + peer.peerUrl)
                        .collect(Collectors.joining(","));

        boolean hasXodus = ModuleLayer.boot().findModule("io.quorate.backend.xodus").isPresent();
        List<String> flags =
                new ArrayList<>(
                        List.of(
                                "--name=" + member.name,
                                "--data-dir=" + directory.resolve(member.name),
                                "--advertise-client-urls=" + member.plainUrl,
                                "--listen-peer-urls=" + member.peerUrl,
                                "--initial-advertise-peer-urls=" + member.peerUrl,
                                "--initial-cluster=" + initialCluster));
        String clientUrls = member.plainUrl;
        if (certificateFiles.isPresent()) {
            clientUrls += "," + member.secureUrl;
            flags.add("--cert-file=" + certificateFiles.get().certificate());
            flags.add("--key-file=" + certificateFiles.get().key());
        }
        flags.add("--listen-client-urls=" + clientUrls);
        if (hasXodus && member.equals(members.getLast())) {
            flags.addAll(List.of("--storage-log=xodus", "--storage-state=xodus"));
        }
        return new ConfigLoader(Map.of(), Optional.empty(), Log.process(), false)
                .load(flags, CommandLine.parse(flags));
    }

    /** Runs one TLS client and one plaintext client per member, concurrently. */
    private static void runWorkload(
            List<Member> members, Optional<CertificateFiles> certificateFiles) throws Exception {
        List<CompletableFuture<Void>> clientFutures = new ArrayList<>();
        for (Member member : members) {
            clientFutures.add(
                    startClient(ClientConfig.of(member.plainUrl), member.name + "/plain/"));
            if (certificateFiles.isEmpty()) continue;
            ClientTlsConfig tls = ClientTlsConfig.forCaFile(certificateFiles.get().certificate());
            clientFutures.add(
                    startClient(
                            ClientConfig.builder().endpoints(member.secureUrl).tls(tls).build(),
                            member.name + "/secure/"));
        }
        clientFutures.forEach(CompletableFuture::join);
        WarmupWorkload.runConnections(
                ClientConfig.builder()
                        .endpoints(members.getFirst().plainUrl)
                        .connectTimeout(TIMEOUT)
                        .callTimeout(TIMEOUT)
                        .build());
        WarmupWorkload.runHttp(members.getFirst().plainUrl);
        var proxy = OptionalModules.find(ProxyProvider.class, ProxyProvider.MODULE);
        if (proxy.isPresent()) proxy.get().warmUp(members.getFirst().plainUrl);
    }

    private static CompletableFuture<Void> startClient(ClientConfig config, String prefix) {
        return CompletableFuture.runAsync(
                () ->
                        WarmupWorkload.runGrpc(
                                config.toBuilder()
                                        .connectTimeout(TIMEOUT)
                                        .callTimeout(TIMEOUT)
                                        .build(),
                                prefix),
                Thread.ofVirtual()::start);
    }

    /**
     * Creates the members on free ports. All ports are held open until the end, so that none is
     * allocated twice.
     */
    private static List<Member> allocateMembers() throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            List<Member> members = new ArrayList<>();
            for (int i = 0; i < MEMBER_COUNT; i++) {
                members.add(
                        new Member(
                                "m" + i,
                                reserveUrl("http", sockets),
                                reserveUrl("https", sockets),
                                reserveUrl("http", sockets)));
            }
            return members;
        } finally {
            for (ServerSocket socket : sockets) socket.close();
        }
    }

    private static String reserveUrl(String scheme, List<ServerSocket> sockets) throws IOException {
        sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        return scheme + "://127.0.0.1:" + sockets.getLast().getLocalPort();
    }
}
