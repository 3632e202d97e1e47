package io.quorate.engine.service.v3.rpc;

import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Checks the preconditions of every call, in etcd's order: the cluster version is known, the
 * client's API version is valid UTF-8, and there is a leader if the client requires one. A learner
 * then rejects the methods that need a voting member. Thread-safe.
 */
public final class Preconditions {
    /** Read as bytes, because gRPC's string marshaller would replace non-ASCII characters. */
    private static final Metadata.Key<byte[]> CLIENT_VERSION_HEADER =
            InternalMetadata.keyOf("client-api-version", new RawMarshaller());

    private static final Metadata.Key<String> REQUIRE_LEADER_HEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);
    private static final String UNKNOWN_VERSION = "unknown";

    /** Bounds the metric's cardinality, because clients choose the version string. */
    private static final int MAX_VERSION_LABELS = 100;

    private static final int MAX_VERSION_CHARS = 256;

    private final BooleanSupplier clusterVersionKnown;
    private final BooleanSupplier hasLeader;
    private final BooleanSupplier isLearner;
    private final MetricRegistry metrics;
    private final Map<String, Counter> unaryCounters = new ConcurrentHashMap<>();
    private final Map<String, Counter> streamCounters = new ConcurrentHashMap<>();

    /**
     * Creates the checks.
     *
     * @param clusterVersionKnown whether the cluster version is known
     * @param hasLeader whether this member knows a leader or is waiting for a running election
     * @param isLearner whether this member is currently a learner, other than a replica
     */
    public Preconditions(
            BooleanSupplier clusterVersionKnown,
            BooleanSupplier hasLeader,
            BooleanSupplier isLearner,
            MetricRegistry metrics) {
        this.clusterVersionKnown = clusterVersionKnown;
        this.hasLeader = hasLeader;
        this.isLearner = isLearner;
        this.metrics = metrics;
    }

    boolean isLearner() {
        return isLearner.getAsBoolean();
    }

    /** Counts a call, and returns the error with which to reject it, or null. */
    @Nullable EtcdError check(boolean isUnary, Metadata headers) {
        if (!clusterVersionKnown.getAsBoolean()) {
            return EtcdError.NOT_CAPABLE;
        }
        byte[] versionBytes = headers.get(CLIENT_VERSION_HEADER);
        String version = versionBytes == null ? UNKNOWN_VERSION : decodeUtf8(versionBytes);
        if (version == null) {
            return EtcdError.INVALID_CLIENT_API_VERSION;
        }
        countRequest(isUnary, version);
        return requiresLeader(headers) && !hasLeader.getAsBoolean() ? EtcdError.NO_LEADER : null;
    }

    /** Returns whether the client wants to fail fast when there is no leader. */
    static boolean requiresLeader(Metadata headers) {
        return "true".equals(headers.get(REQUIRE_LEADER_HEADER));
    }

    private static @Nullable String decodeUtf8(byte[] versionBytes) {
        // Lenient decoding is much cheaper, and marks malformed input with U+FFFD.
        String version = new String(versionBytes, StandardCharsets.UTF_8);
        if (version.indexOf('\uFFFD') < 0) return version;
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(versionBytes))
                    .toString();
        } catch (CharacterCodingException e) {
            return null; // the caller rejects the request
        }
    }

    private void countRequest(boolean isUnary, String version) {
        Map<String, Counter> counters = isUnary ? unaryCounters : streamCounters;
        Counter counter = counters.get(version);
        if (counter == null) {
            boolean fits =
                    counters.size() < MAX_VERSION_LABELS && version.length() <= MAX_VERSION_CHARS;
            String label = fits ? version : UNKNOWN_VERSION;
            counter = counters.computeIfAbsent(label, v -> registerCounter(isUnary, v));
        }
        counter.increment();
    }

    private Counter registerCounter(boolean isUnary, String version) {
        return metrics.counter(
                "etcd_server_client_requests_total",
                "The total number of client requests per client version.",
                "client_api_version",
                version,
                "type",
                isUnary ? "unary" : "stream");
    }

    private static final class RawMarshaller
            implements InternalMetadata.TrustedAsciiMarshaller<byte[]> {
        @Override
        public byte[] toAsciiString(byte[] value) {
            return value;
        }

        @Override
        public byte[] parseAsciiString(byte[] serialized) {
            return serialized;
        }
    }
}
