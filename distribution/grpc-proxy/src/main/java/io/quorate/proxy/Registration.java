package io.quorate.proxy;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.text.JsonReader;
import io.quorate.api.text.JsonWriter;
import io.quorate.api.text.LogFields;
import io.quorate.proxy.ProxyConfig.Registry;

import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/**
 * Where the proxies of a cluster are, as clients are told when they ask for its members (GP-10): so
 * they stay behind the proxies. Each proxy writes its own address under a common prefix, in the
 * form of etcd's gRPC naming, on a lease that ends with it (GP-09).
 */
final class Registration implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");
    private static final long RETRY_MILLIS = 1000;

    private final Client client;
    private final UnaryCall range;
    private final UnaryCall put;
    private final Member self;
    private final Optional<Registry> registry;
    private final Optional<Thread> registering;

    /**
     * @param client for the lease
     * @param range reads keys as the proxy's clients see them
     * @param put writes them
     * @param address that clients can reach
     * @param host name of this machine
     */
    Registration(
            Client client,
            UnaryCall range,
            UnaryCall put,
            String address,
            String host,
            Optional<Registry> registry) {
        this.client = client;
        this.range = range;
        this.put = put;
        this.self = Member.newBuilder().setName(host).addClientURLs(address).build();
        this.registry = registry;
        this.registering =
                registry.map(
                        where -> Thread.ofVirtual().name("register").start(() -> register(where)));
    }

    /** Answers a request for the members: the proxies that are registered, or at least this one. */
    byte[] list(byte[] request, Caller caller) {
        List<Member> proxies = registry.map(where -> registered(where, caller)).orElse(List.of());
        return MemberListResponse.newBuilder()
                .addAllMembers(proxies.isEmpty() ? List.of(self) : proxies)
                .build()
                .toByteArray();
    }

    private List<Member> registered(Registry where, Caller caller) {
        ByteString prefix = Keys.of(where.prefix() + "/");
        byte[] question =
                RangeRequest.newBuilder()
                        .setKey(prefix)
                        .setRangeEnd(Keys.afterPrefix(prefix))
                        .build()
                        .toByteArray();
        List<Member> members = new ArrayList<>();
        Translation.parse(RangeResponse.parser(), range.answer(question, caller))
                .getKvsList()
                .forEach(pair -> member(pair.getValue().toStringUtf8()).ifPresent(members::add));
        return members;
    }

    /** Empty for what somebody else has written there. */
    static Optional<Member> member(String json) {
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
            LOG.log(Level.DEBUG, "no endpoint: " + json, e);
        }
        return Optional.empty();
    }

    // ---- this proxy

    private void register(Registry where) {
        try {
            while (true) {
                registerOnce(where);
                Thread.sleep(RETRY_MILLIS);
            }
        } catch (InterruptedException closed) {
            // The proxy ends.
        }
    }

    /** Returns when the lease has ended, or could not be had. */
    private void registerOnce(Registry where) throws InterruptedException {
        String address = self.getClientURLs(0);
        try {
            long lease = client.leases().grant(where.ttlSeconds()).getID();
            try (LeaseKeepAlive kept = client.leases().keepAlive(lease)) {
                PutRequest entry =
                        PutRequest.newBuilder()
                                .setKey(Keys.of(where.prefix() + "/" + address))
                                .setValue(Keys.of(endpoint(address)))
                                .setLease(lease)
                                .build();
                put.answer(entry.toByteArray(), Caller.PROXY);
                LOG.log(
                        Level.INFO,
                        "registered session with lease",
                        LogFields.of("addr", address, "lease-ttl", where.ttlSeconds()));
                awaitEnd(kept, lease);
            }
        } catch (StatusRuntimeException | CompletionException e) {
            LOG.log(
                    Level.WARNING,
                    "this proxy is not registered; trying again",
                    LogFields.of("addr", address, "error", String.valueOf(e.getMessage())));
        }
    }

    private void awaitEnd(LeaseKeepAlive kept, long lease) throws InterruptedException {
        try {
            kept.ended().get();
        } catch (ExecutionException e) {
            throw new CompletionException(e.getCause());
        } catch (InterruptedException e) {
            // Clients are not to be sent to a proxy that has gone.
            client.leases().revoke(lease);
            throw e;
        }
    }

    private String endpoint(String address) {
        return JsonWriter.likeGo()
                .beginObject()
                .name("Op")
                .value(0)
                .name("Addr")
                .value(address)
                .name("Metadata")
                .value(
                        JsonWriter.likeGo()
                                .beginObject()
                                .name("name")
                                .value(self.getName())
                                .endObject()
                                .toString())
                .endObject()
                .toString();
    }

    /** Takes this proxy off the list, within a moment if the cluster answers. */
    @Override
    public void close() {
        registering.ifPresent(thread -> {
            thread.interrupt();
            try {
                thread.join(RETRY_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }
}
