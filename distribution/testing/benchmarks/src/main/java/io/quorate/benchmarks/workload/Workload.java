package io.quorate.benchmarks.workload;

import io.grpc.MethodDescriptor;
import io.quorate.benchmarks.client.ChannelPool;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.timing.Histogram;

import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** A mix of unary requests. Each measurement uses a new instance. */
public interface Workload {
    enum Kind {
        PUT,
        RANGE,
        SERIALIZABLE,
        PREFIX,
        TXN,
        KUBERNETES;

        public static Kind fromLabel(String name) {
            return Arrays.stream(values())
                    .filter(kind -> kind.label().equals(name))
                    .findAny()
                    .orElseThrow(() ->
                            new IllegalArgumentException(
                                    "unknown workload " + name + " (available: " + labels() + ")"));
        }

        private static String labels() {
            return Arrays.stream(values()).map(Kind::label).collect(Collectors.joining(", "));
        }

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        public Workload create(LoadProfile profile) {
            return switch (this) {
                case PUT -> PrecomputedWorkload.put(profile);
                case RANGE -> PrecomputedWorkload.range(profile, false);
                case SERIALIZABLE -> PrecomputedWorkload.range(profile, true);
                case PREFIX -> PrecomputedWorkload.prefix(profile);
                case TXN -> PrecomputedWorkload.txn(profile);
                case KUBERNETES -> new KubernetesWorkload(profile);
            };
        }
    }

    /** Produces the requests of one client. Used by one thread at a time. */
    interface RequestSource {
        /** Returns the next serialized request. */
        byte[] next();

        /** Returns the method of the most recent request. */
        MethodDescriptor<byte[], byte[]> method();

        /** Receives the response to the most recent request. */
        default void onResponse(byte[] response) {}
    }

    RequestSource newRequestSource(int client);

    /** Prepares data and starts background activity, such as a watch, before the first request. */
    default void start(ChannelPool channels, CompletableFuture<Void> failed) {}

    /** Enables or disables recording of the background activity. */
    default void setMeasuring(boolean measuring) {}

    /** Returns the latencies of the background activity by operation name. */
    default Map<String, Histogram> additionalLatencies() {
        return Map.of();
    }
}
