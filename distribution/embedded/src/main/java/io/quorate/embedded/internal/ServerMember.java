package io.quorate.embedded.internal;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.server.QuorateServer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;

/**
 * Runs a {@link QuorateServer}. Only {@link ServerLoader} may load this class, because the
 * application's class loader does not have the server.
 */
public final class ServerMember implements RunningMember {
    private final QuorateServer server;
    private final Future<?> terminated;
    private final Optional<Path> rootPasswordFile;

    /**
     * Starts a member.
     *
     * @param flags the names and values, which are strings, durations, paths or lists of strings
     */
    public ServerMember(List<Map.Entry<String, Object>> flags) {
        QuorateServer.Builder builder = QuorateServer.builder();
        // A test server stands in for etcd, which does not compact by default. Flags would override
        // a configuration file.
        if (flags.stream().noneMatch(flag -> flag.getKey().equals("config-file"))) {
            builder.set("auto-compaction-mode", "periodic").set("auto-compaction-retention", 0);
        }
        flags.forEach(flag -> set(builder, flag.getKey(), flag.getValue()));
        this.rootPasswordFile =
                flags.reversed().stream()
                        .filter(flag -> flag.getKey().equals("root-password-file"))
                        .findFirst()
                        .map(flag -> Path.of(flag.getValue().toString()));
        this.server = builder.start();
        this.terminated = server.terminated();
    }

    private static void set(QuorateServer.Builder builder, String flag, Object value) {
        switch (value) {
            case Duration duration -> builder.set(flag, duration);
            case Path path -> builder.set(flag, path);
            case List<?> list -> builder.set(flag, list.stream().map(String.class::cast).toList());
            default -> builder.set(flag, (String) value);
        }
    }

    @Override
    public Future<?> ready() {
        return server.ready();
    }

    @Override
    public boolean isTerminated() {
        return terminated.isDone();
    }

    @Override
    public long id() {
        return server.leadership().memberId();
    }

    @Override
    public long leaderId() {
        return server.leadership().leaderId();
    }

    @Override
    public void expireSessionOf(String name) {
        try (Client client = server.client(rootConfig())) {
            long lease =
                    client.locks().list(name + "/").stream()
                            .filter(lock -> lock.name().equals(name))
                            .map(lock -> lock.holder().leaseId())
                            .findFirst()
                            .or(() ->
                                    client.kv()
                                            .get(name)
                                            .map(KeyValue::getLease)
                                            .filter(id -> id != 0))
                            .orElseThrow(() ->
                                    new IllegalArgumentException(
                                            "no session holds \""
                                                    + name
                                                    + "\"; pass a held lock or a key with a lease, including the client's namespace"));
            client.leases().revoke(lease);
        } catch (IOException | StatusRuntimeException e) {
            // The test's class loader does not have the client's exceptions.
            throw new IllegalStateException(
                    "cannot expire the session: "
                            + e.getMessage()
                            + "; with authentication, set root-password-file",
                    e);
        }
    }

    private ClientConfig rootConfig() throws IOException {
        ClientConfig.Builder config = ClientConfig.builder().callTimeout(Duration.ofMinutes(1));
        if (rootPasswordFile.isPresent()) {
            config.credentials("root", Files.readString(rootPasswordFile.get()).strip());
        }
        return config.build();
    }

    @Override
    public void stop() {
        // The transferee may have just stopped, and the transfer would then time out.
        server.closeWithoutLeadershipTransfer();
    }
}
