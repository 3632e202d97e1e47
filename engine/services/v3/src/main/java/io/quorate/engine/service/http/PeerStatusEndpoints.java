package io.quorate.engine.service.http;

import io.helidon.http.Header;
import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.common.JsonReader;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Maintenance;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.maintenance.PeerHashClient;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.v2store.V2StoreHash;
import io.quorate.engine.v2store.V2StoreReader;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;

/**
 * The peer endpoints for liveness probes, replication progress, downgrade status and data hashes.
 */
final class PeerStatusEndpoints implements HttpService {
    private static final HeaderName IDENTITY_HEADER =
            HeaderNames.create(PeerHashClient.IDENTITY_HEADER);
    private static final int MAX_BODY_BYTES = 64 << 10;
    private static final Header TEXT_CONTENT_TYPE =
            HeaderValues.createCached(HeaderNames.CONTENT_TYPE, "text/plain");
    private static final String ERROR_PREFIX = "etcdserver: ";

    private final Kv kv;
    private final Cluster cluster;
    private final Maintenance maintenance;
    private final Clock clock;
    private final String backend;

    /**
     * Creates the endpoints.
     *
     * @param clock supplies the time in probe responses, from which peers estimate clock skew
     * @param backend the name of the storage backend
     */
    PeerStatusEndpoints(
            Kv kv, Cluster cluster, Maintenance maintenance, Clock clock, String backend) {
        this.kv = kv;
        this.cluster = cluster;
        this.maintenance = maintenance;
        this.clock = clock;
        this.backend = backend;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any("/raft/probing", this::handleProbe);
        rules.any("/downgrade/enabled", PlainResponses.allowOnlyGet(this::handleDowngradeEnabled));
        rules.any("/members/progress", PlainResponses.allowOnlyGet(this::handleProgress));
        rules.any("/members/hashkv", PlainResponses.allowOnlyGet(this::handleHashKv));
        rules.any("/members/hashv2", PlainResponses.allowOnlyGet(this::handleHashV2));
    }

    private void handleProbe(ServerRequest request, ServerResponse response) {
        String now = DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(OffsetDateTime.now(clock));
        response.header(PlainResponses.TEXT_PLAIN);
        PlainResponses.send(request, response, "{\"OK\":true,\"Now\":\"" + now + "\"}\n");
    }

    /**
     * Reports this member's replication progress, clock, version and backend, for the console of
     * another member.
     */
    private void handleProgress(ServerRequest request, ServerResponse response) {
        if (rejectIfOtherCluster(request, response)) return;
        JsonWriter json = JsonWriter.plain().beginObject();
        json.name("term").value(cluster.term());
        json.name("committed").value(cluster.committedIndex());
        json.name("applied").value(cluster.appliedIndex());
        json.name("bytes").value(maintenance.storage().sizeOnDisk());
        json.name("millis").value(clock.millis());
        json.name("version").value(ServerVersion.release());
        json.name("backend").value(backend);
        response.header(PlainResponses.APPLICATION_JSON);
        PlainResponses.send(request, response, json.endObject().toString());
    }

    private void handleDowngradeEnabled(ServerRequest request, ServerResponse response) {
        response.header(ClusterIdHeader.of(cluster));
        try {
            kv.readBarrier().join();
        } catch (CompletionException e) {
            PlainResponses.sendError(
                    request,
                    response,
                    Status.INTERNAL_SERVER_ERROR_500,
                    "failed linearized read: " + Objects.requireNonNull(e.getCause()).getMessage());
            return;
        }
        response.header(TEXT_CONTENT_TYPE);
        PlainResponses.send(
                request, response, Boolean.toString(cluster.membership().downgrade().enabled()));
    }

    /**
     * Reports the key-value hash at a revision. Members send the revision as JSON in the body of a
     * GET. It is also accepted as a query parameter, for clients that cannot send such a body.
     */
    private void handleHashKv(ServerRequest request, ServerResponse response) {
        if (rejectIfOtherCluster(request, response)) {
            return;
        }
        Optional<Long> revision = requestedRevision(request);
        if (revision.isEmpty()) {
            PlainResponses.sendError(
                    request, response, Status.BAD_REQUEST_400, "error unmarshalling request");
            return;
        }
        try {
            KvHash hash = maintenance.hashKv(revision.get());
            response.header(ClusterIdHeader.of(cluster));
            response.header(PlainResponses.APPLICATION_JSON);
            PlainResponses.send(request, response, toJson(hash));
        } catch (EtcdException e) {
            String errorMessage = e.error().message();
            PlainResponses.sendError(
                    request,
                    response,
                    Status.BAD_REQUEST_400,
                    errorMessage.startsWith(ERROR_PREFIX)
                            ? errorMessage.substring(ERROR_PREFIX.length())
                            : errorMessage);
        }
    }

    private boolean rejectIfOtherCluster(ServerRequest request, ServerResponse response) {
        String clusterId = request.headers().first(ClusterIdHeader.NAME).orElse("");
        String identity = request.headers().first(IDENTITY_HEADER).orElse("");
        if ((clusterId.isEmpty() || clusterId.equals(ClusterIdHeader.of(cluster).get()))
                && !cluster.isOtherCluster(identity)) {
            return false;
        }
        PlainResponses.sendError(
                request, response, Status.PRECONDITION_FAILED_412, "cluster ID mismatch");
        return true;
    }

    /**
     * Reports the recorded hash of the v2 store at a recent index or, without an index, computes
     * the current hash.
     */
    private void handleHashV2(ServerRequest request, ServerResponse response) {
        if (rejectIfOtherCluster(request, response)) {
            return;
        }
        V2StoreReader store = kv.v2Store();
        String indexParameter = request.query().first("index").orElse("0");
        Optional<V2StoreHash> hash;
        try {
            long index = Long.parseUnsignedLong(indexParameter);
            OptionalLong recordedHash = store.hash(index);
            hash =
                    index == 0
                            ? Optional.of(store.hash())
                            : recordedHash.isPresent()
                                    ? Optional.of(new V2StoreHash(index, recordedHash.getAsLong()))
                                    : Optional.empty();
        } catch (NumberFormatException e) {
            hash = Optional.empty();
        }
        if (hash.isEmpty()) {
            String errorMessage = "no hash is recorded for index " + indexParameter;
            PlainResponses.sendError(request, response, Status.BAD_REQUEST_400, errorMessage);
            return;
        }
        response.header(ClusterIdHeader.of(cluster));
        response.header(PlainResponses.APPLICATION_JSON);
        PlainResponses.send(request, response, toJson(hash.get()));
    }

    private static String toJson(V2StoreHash hash) {
        return "{\"index\":%s,\"hash\":%s}"
                .formatted(Long.toUnsignedString(hash.index()), Long.toUnsignedString(hash.hash()));
    }

    private static String toJson(KvHash hash) {
        return "{\"header\":{\"revision\":%d},\"hash\":%d,\"compact_revision\":%d,\"hash_revision\":%d}"
                .formatted(
                        hash.revision(),
                        Integer.toUnsignedLong(hash.hash()),
                        hash.compactRevision(),
                        hash.hashRevision());
    }

    /**
     * Returns the requested revision: 0 (the current one) if the request has none, or empty if it
     * is malformed.
     */
    private static Optional<Long> requestedRevision(ServerRequest request) {
        String json =
                request.query()
                        .first("revision")
                        .map(revisionParameter -> "{\"revision\":" + revisionParameter + "}")
                        .orElseGet(() -> readBody(request));
        return parseRevision(json);
    }

    /** Parses the JSON of a hash request. Returns empty if it is malformed. */
    static Optional<Long> parseRevision(String body) {
        try {
            JsonReader json = new JsonReader(body);
            long revision = 0;
            for (boolean more = json.beginObject(); more; more = json.moreFields()) {
                if (json.name().equals("revision")) revision = Long.parseLong(json.literal());
                else json.skip();
            }
            json.end();
            return Optional.of(revision);
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static String readBody(ServerRequest request) {
        if (!request.content().hasEntity()) return "";
        try (InputStream in = request.content().inputStream()) {
            return new String(in.readNBytes(MAX_BODY_BYTES), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
