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

/** A kind of load of single calls; one object for each measurement. */
public interface Workload {
    enum Kind {
        PUT,
        RANGE,
        SERIALIZABLE,
        PREFIX,
        TXN,
        KUBERNETES;

        public static Kind of(String name) {
            return Arrays.stream(values())
                    .filter(kind -> kind.title().equals(name))
                    .findAny()
                    .orElseThrow(() ->
                            new IllegalArgumentException(
                                    "no workload " + name + "; there are " + names()));
        }

        private static String names() {
            return Arrays.stream(values()).map(Kind::title).collect(Collectors.joining(", "));
        }

        public String title() {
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

    /** What one client sends; used by one thread at a time. */
    interface RequestSource {
        /** The next request, encoded. */
        byte[] next();

        /** The method that the last request goes to. */
        MethodDescriptor<byte[], byte[]> method();

        /** The answer to the last request. */
        default void onResponse(byte[] response) {}
    }

    RequestSource newRequestSource(int client);

    /** Before the first call: what goes on beside the clients' calls, if anything does. */
    default void start(ChannelPool channels, CompletableFuture<Void> failed) {}

    /** Whether what goes on beside is counted from now on. */
    default void setMeasuring(boolean measuring) {}

    /** What was counted beside, by title. */
    default Map<String, Histogram> details() {
        return Map.of();
    }
}
