package io.quorate.etcd.aot;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.optional.OptionalModules;
import io.quorate.api.tls.TrainingCertificates;
import io.quorate.cli.ProxyProvider;
import io.quorate.cli.flag.UsageException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.etcd.logging.JulConfig;
import io.quorate.etcd.logging.Log;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.ConfigLoader;
import io.quorate.server.internal.RunningServer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Training run from which the JVM records its AOT cache. Starts three members, runs {@link
 * WarmupWorkload} against them (also over TLS and through the gRPC proxy), and stops them. They
 * listen only on Unix domain sockets. {@code bin/record.sh} runs this class.
 *
 * <p>The cache holds loaded classes and records which methods were compiled. Later JVMs compile
 * those methods on first use and skip the slow profiling phase, so the run must exercise both
 * leader and follower code.
 */
public final class AotWarmup {
    private static final int MEMBER_COUNT = 3;
    private static final int PLAIN_CONNECTIONS = 400;
    private static final int SECURE_CONNECTIONS = 30;

    /**
     * The client timeout. It is long because the cache may be recorded on a heavily loaded build
     * machine.
     */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** On a loaded machine, an election or a timeout can end an attempt early. */
    private static final int ATTEMPTS = 3;

    private AotWarmup() {}

    private record Member(String name, String plainUrl, String secureUrl, String peerUrl) {
        static Member in(Path directory, int index) {
            String socket = "://" + directory.resolve(TrainingCertificates.HOST + ":" + index);
            return new Member(
                    "m" + index, "unix" + socket + 1, "unixs" + socket + 2, "unix" + socket + 3);
        }
    }

    /**
     * Trains the JVM, and fails if every attempt does.
     *
     * @param args a directory that only this user can access, and that the caller deletes
     */
    public static void main(String[] args) throws Exception {
        JulConfig.install();
        for (int attempt = 1; ; attempt++) {
            try {
                train(Files.createDirectory(Path.of(args[0], String.valueOf(attempt))));
                return;
            } catch (IOException | RuntimeException e) {
                if (attempt == ATTEMPTS) throw e;
                Log.process().warn("AOT training run ended early", "error", e);
            }
        }
    }

    private static void train(Path directory) throws Exception {
        TrainingCertificates tls = TrainingCertificates.create(directory);
        List<Member> members =
                IntStream.range(0, MEMBER_COUNT).mapToObj(i -> Member.in(directory, i)).toList();
        List<RunningServer> servers = new ArrayList<>();
        try {
            for (Member member : members) {
                servers.add(
                        RunningServer.start(
                                serverConfig(member, members, tls, directory), _ -> {}));
            }
            servers.forEach(server -> server.ready().join());
            runWorkload(members, tls);
            var proxy = OptionalModules.find(ProxyProvider.class, ProxyProvider.MODULE);
            if (proxy.isPresent()) {
                proxy.get().warmUp(members.getFirst().plainUrl, directory.resolve("proxy"));
            }
        } finally {
            servers.forEach(RunningServer::close);
        }
    }

    private static ServerConfig serverConfig(
            Member member, List<Member> members, TrainingCertificates tls, Path directory)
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
                                "--initial-cluster=" + initialCluster,
                                "--listen-client-urls=" + member.plainUrl + "," + member.secureUrl,
                                "--cert-file=" + tls.serverCertificate(),
                                "--key-file=" + tls.serverKey(),
                                "--trusted-ca-file=" + tls.ca()));
        if (hasXodus && member.equals(members.getLast())) {
            flags.addAll(List.of("--storage-log=xodus", "--storage-state=xodus"));
        }
        return new ConfigLoader(Map.of(), Optional.empty(), Log.process(), false)
                .load(flags, CommandLine.parse(flags));
    }

    /** Sends little over TLS, because the training run does not compile the ciphers. */
    private static void runWorkload(List<Member> members, TrainingCertificates tls)
            throws IOException {
        var mutualTls =
                ClientTlsConfig.forMutualTls(tls.ca(), tls.clientCertificate(), tls.clientKey());
        ClientConfig secure = client(members.getFirst().secureUrl).tls(mutualTls).build();
        List<ClientConfig> plain =
                members.stream().map(member -> client(member.plainUrl).build()).toList();
        WarmupWorkload.runLightLoad(Stream.concat(plain.stream(), Stream.of(secure)).toList());
        WarmupWorkload.runBurst(plain);
        WarmupWorkload.runSessions(plain.getFirst());
        WarmupWorkload.runConnections(plain.getFirst(), PLAIN_CONNECTIONS);
        WarmupWorkload.runConnections(secure, SECURE_CONNECTIONS);
        WarmupWorkload.runHttp(MemberUrl.parse(members.getFirst().plainUrl), TIMEOUT);
    }

    private static ClientConfig.Builder client(String url) {
        return ClientConfig.builder().endpoints(url).connectTimeout(TIMEOUT).callTimeout(TIMEOUT);
    }
}
