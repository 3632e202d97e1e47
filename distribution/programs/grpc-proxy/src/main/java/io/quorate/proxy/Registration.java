package io.quorate.proxy;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.common.JsonReader;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.LogFields;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.proxy.ProxyConfig.Registry;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.MessageTranslation;
import io.quorate.proxy.upstream.UnaryCall;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Registers this proxy and serves MemberList with the registered proxies, so that clients that sync
 * their endpoints keep using proxies. Each proxy stores its address under a shared prefix, in the
 * format of etcd's gRPC naming, attached to a lease.
 */
final class Registration implements AutoCloseable {
    /** How many times their size the registrations occupy once they are parsed. */
    static final int PARSED_COPIES = 32;

    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");
    private static final long RETRY_DELAY_MILLIS = 1000;

    private final Client client;
    private final UnaryCall rangeCall;
    private final Member localProxy;
    private final Optional<Registry> registry;
    private final Optional<Thread> registrationThread;

    /**
     * Starts registering in the background if a registry is configured.
     *
     * @param client writes the key
     * @param rangeCall reads keys within the proxy's namespace
     * @param namespace the proxy's key prefix
     * @param address the advertised address
     * @param host this machine's host name
     */
    Registration(
            Client client,
            UnaryCall rangeCall,
            String namespace,
            String address,
            String host,
            Optional<Registry> registry) {
        this.client = client;
        this.rangeCall = rangeCall;
        this.localProxy = Member.newBuilder().setName(host).addClientURLs(address).build();
        this.registry = registry;
        this.registrationThread =
                registry.map(settings ->
                        Thread.ofVirtual()
                                .name("register")
                                .start(() -> registerUntilClosed(namespace, settings)));
    }

    /** Handles MemberList: returns the registered proxies, or only this one if there are none. */
    byte[] memberList(byte[] request, CallerMetadata caller) {
        List<Member> proxies =
                registry.map(settings -> registeredProxies(settings, caller)).orElse(List.of());
        return MemberListResponse.newBuilder()
                .addAllMembers(proxies.isEmpty() ? List.of(localProxy) : proxies)
                .build()
                .toByteArray();
    }

    private List<Member> registeredProxies(Registry settings, CallerMetadata caller) {
        ByteString prefix = Keys.of(settings.prefix() + "/");
        byte[] request =
                RangeRequest.newBuilder()
                        .setKey(prefix)
                        .setRangeEnd(Keys.prefixEnd(prefix))
                        .build()
                        .toByteArray();
        List<Member> members = new ArrayList<>();
        MessageTranslation.parse(RangeResponse.parser(), rangeCall.invoke(request, caller))
                .getKvsList()
                .forEach(kv -> parseEndpoint(kv.getValue().toStringUtf8()).ifPresent(members::add));
        return members;
    }

    /** Parses the JSON value of a registration, or returns empty if it is malformed. */
    static Optional<Member> parseEndpoint(String json) {
        try {
            if (JsonReader.parse(json) instanceof Map<?, ?> endpoint
                    && endpoint.get("Addr") instanceof String address) {
                Member.Builder member = Member.newBuilder().addClientURLs(address);
                if (endpoint.get("Metadata") instanceof String text
                        && JsonReader.parse(text) instanceof Map<?, ?> metadata
                        && metadata.get("name") instanceof String name) {
                    member.setName(name);
                }
                return Optional.of(member.build());
            }
        } catch (IllegalArgumentException e) {
            LOG.log(Level.DEBUG, "ignoring malformed endpoint registration: " + json, e);
        }
        return Optional.empty();
    }

    // ---- registering this proxy

    /** The client keeps the key present. Like etcd's, this proxy also retries if it is refused. */
    private void registerUntilClosed(String namespace, Registry settings) {
        String address = localProxy.getClientURLs(0);
        String key = namespace + settings.prefix() + "/" + address;
        Duration ttl = Duration.ofSeconds(settings.ttlSeconds());
        try {
            while (true) {
                try (var registration = client.register(key, endpointJson(address), ttl)) {
                    while (!registration.isRegistered()) Thread.sleep(RETRY_DELAY_MILLIS);
                    LOG.log(
                            Level.INFO,
                            "registered session with lease",
                            LogFields.of("addr", address, "lease-ttl", settings.ttlSeconds()));
                    Thread.sleep(Long.MAX_VALUE);
                } catch (StatusRuntimeException e) {
                    if (Thread.currentThread().isInterrupted()) return;
                    LOG.log(
                            Level.WARNING,
                            "failed to register proxy endpoint; retrying",
                            LogFields.of("addr", address, "error", String.valueOf(e.getMessage())));
                    Thread.sleep(RETRY_DELAY_MILLIS);
                }
            }
        } catch (InterruptedException closed) {
            // The proxy is shutting down.
        }
    }

    private String endpointJson(String address) {
        return JsonWriter.goCompatible()
                .beginObject()
                .name("Op")
                .value(0)
                .name("Addr")
                .value(address)
                .name("Metadata")
                .value(
                        JsonWriter.goCompatible()
                                .beginObject()
                                .name("name")
                                .value(localProxy.getName())
                                .endObject()
                                .toString())
                .endObject()
                .toString();
    }

    /** Deregisters this proxy, waiting at most one second for the cluster. */
    @Override
    public void close() {
        registrationThread.ifPresent(thread -> {
            thread.interrupt();
            try {
                thread.join(RETRY_DELAY_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }
}
