package io.quorate.engine.service.peer;

import com.google.protobuf.ByteString;

import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.common.JsonReader;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Maintenance;
import io.quorate.engine.node.PeerService;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.peer.PeerProgress;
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
import java.util.Base64;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;

/**
 * The peer endpoints for liveness probes, replication progress, downgrade status and data hashes.
 */
final class PeerStatusEndpoints implements HttpService {
    static final String PROGRESS_PATH = "/members/progress";
    static final String HASH_KV_PATH = "/members/hashkv";
    static final String HASH_V2_PATH = "/members/hashv2";

    private static final int MAX_BODY_BYTES = 64 << 10;
    private static final Header TEXT_CONTENT_TYPE =
            HeaderValues.createCached(HeaderNames.CONTENT_TYPE, "text/plain");
    private static final String ERROR_PREFIX = "etcdserver: ";

    private final Kv kv;
    private final Cluster cluster;
    private final Maintenance maintenance;
    private final PeerService service;
    private final Clock clock;
    private final String backend;

    /**
     * Creates the endpoints.
     *
     * @param clock supplies the time in probe responses, from which peers estimate clock skew
     * @param backend the name of the storage backend
     */
    PeerStatusEndpoints(
            Kv kv,
            Cluster cluster,
            Maintenance maintenance,
            PeerService service,
            Clock clock,
            String backend) {
        this.service = service;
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
        rules.any(PROGRESS_PATH, PlainResponses.allowOnlyGet(this::handleProgress));
        rules.any(HASH_KV_PATH, PlainResponses.allowOnlyGet(this::handleHashKv));
        rules.any(HASH_V2_PATH, PlainResponses.allowOnlyGet(this::handleHashV2));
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
        var progress =
                new PeerProgress(
                        cluster.term(),
                        cluster.committedIndex(),
                        cluster.appliedIndex(),
                        maintenance.storage().sizeOnDisk(),
                        clock.millis(),
                        ServerVersion.release(),
                        ServerVersion.describeProduct(),
                        backend,
                        cluster.isReplica(),
                        cluster.leaderPriority());
        response.header(PlainResponses.APPLICATION_JSON);
        PlainResponses.send(request, response, StatusCodec.toJson(progress));
    }

    private void handleDowngradeEnabled(ServerRequest request, ServerResponse response) {
        response.header(PeerHeaders.clusterId(cluster));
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
            response.header(PeerHeaders.clusterId(cluster));
            response.header(PlainResponses.APPLICATION_JSON);
            PlainResponses.send(request, response, StatusCodec.toJson(hash));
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
        String clusterId = request.headers().first(PeerHeaders.CLUSTER_ID).orElse("");
        String identity = request.headers().first(PeerHeaders.IDENTITY).orElse("");
        if ((clusterId.isEmpty() || clusterId.equals(PeerHeaders.clusterId(cluster).get()))
                && !isOtherCluster(identity)) {
            return false;
        }
        PlainResponses.sendError(
                request, response, Status.PRECONDITION_FAILED_412, "cluster ID mismatch");
        return true;
    }

    private boolean isOtherCluster(String identity) {
        try {
            return service.isOtherCluster(
                    ByteString.copyFrom(Base64.getDecoder().decode(identity)));
        } catch (IllegalArgumentException malformed) {
            return true;
        }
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
        response.header(PeerHeaders.clusterId(cluster));
        response.header(PlainResponses.APPLICATION_JSON);
        PlainResponses.send(request, response, StatusCodec.toJson(hash.get()));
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
