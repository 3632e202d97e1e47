package io.quorate.engine.pages;

import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.listener.PlainAnswers;
import io.quorate.api.text.JsonReader;
import io.quorate.api.text.JsonWriter;
import io.quorate.engine.node.Node;
import io.quorate.engine.state.EtcdException;
import io.quorate.engine.state.KvHash;
import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeHash;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;

/**
 * What members and tools look at on the peer addresses: whether somebody is there (PE-07), whether
 * a downgrade runs (PE-09), and the hashes of the keys (PE-03).
 */
final class PeerProbes implements HttpService {
    private static final int BODY_BYTES_MAX = 64 << 10;
    private static final Header TEXT =
            HeaderValues.createCached(HeaderNames.CONTENT_TYPE, "text/plain");
    private static final String PREFIX = "etcdserver: ";

    private final Node node;
    private final Clock clock;

    /**
     * @param clock of the answers to probes, by which members see how far their clocks are apart
     */
    PeerProbes(Node node, Clock clock) {
        this.node = node;
        this.clock = clock;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any("/raft/probing", this::probing);
        rules.any("/downgrade/enabled", PlainAnswers.getOnly(this::downgrade));
        rules.any("/members/progress", PlainAnswers.getOnly(this::progress));
        rules.any("/members/hashkv", PlainAnswers.getOnly(this::hash));
        rules.any("/members/hashv2", PlainAnswers.getOnly(this::treeHash));
    }

    private void probing(ServerRequest request, ServerResponse response) {
        String now = DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(OffsetDateTime.now(clock));
        response.header(PlainAnswers.PLAIN);
        PlainAnswers.send(request, response, "{\"OK\":true,\"Now\":\"" + now + "\"}\n");
    }

    /** How far this member is, and what time it has, for the console of another one. */
    private void progress(ServerRequest request, ServerResponse response) {
        if (isOfAnotherCluster(request, response)) return;
        JsonWriter json = JsonWriter.plain().beginObject();
        json.name("term").value(node.term());
        json.name("committed").value(node.committedIndex());
        json.name("applied").value(node.appliedIndex());
        json.name("bytes").value(node.state().sizeOnDisk());
        json.name("millis").value(clock.millis());
        response.header(PlainAnswers.JSON);
        PlainAnswers.send(request, response, json.endObject().toString());
    }

    private void downgrade(ServerRequest request, ServerResponse response) {
        response.header(ClusterId.of(node));
        try {
            node.linearizablePoint().join();
        } catch (CompletionException e) {
            PlainAnswers.error(
                    request,
                    response,
                    Status.INTERNAL_SERVER_ERROR_500,
                    "failed linearized read: " + e.getCause().getMessage());
            return;
        }
        response.header(TEXT);
        PlainAnswers.send(request, response, Boolean.toString(node.state().downgrade().enabled()));
    }

    /**
     * A revision comes as members send it, as JSON in the body of the GET; or in the query, for
     * clients that send no body with a GET, such as the JDK's.
     */
    private void hash(ServerRequest request, ServerResponse response) {
        if (isOfAnotherCluster(request, response)) {
            return;
        }
        Optional<Long> revision = revision(request);
        if (revision.isEmpty()) {
            PlainAnswers.error(
                    request, response, Status.BAD_REQUEST_400, "error unmarshalling request");
            return;
        }
        try {
            KvHash hash = node.hashKv(revision.get());
            response.header(ClusterId.of(node));
            response.header(PlainAnswers.JSON);
            PlainAnswers.send(request, response, json(hash));
        } catch (EtcdException refusal) {
            String text = refusal.error().text();
            PlainAnswers.error(
                    request,
                    response,
                    Status.BAD_REQUEST_400,
                    text.startsWith(PREFIX) ? text.substring(PREFIX.length()) : text);
        }
    }

    private boolean isOfAnotherCluster(ServerRequest request, ServerResponse response) {
        String cluster = request.headers().first(ClusterId.NAME).orElse("");
        if (cluster.isEmpty() || cluster.equals(ClusterId.of(node).get())) {
            return false;
        }
        PlainAnswers.error(
                request, response, Status.PRECONDITION_FAILED_412, "cluster ID mismatch");
        return true;
    }

    /**
     * The hash of the keys of the v2 API after one of the last changes, as it was kept; without an
     * index the current one, reckoned anew.
     */
    private void treeHash(ServerRequest request, ServerResponse response) {
        if (isOfAnotherCluster(request, response)) {
            return;
        }
        Tree tree = node.state().tree();
        String asked = request.query().first("index").orElse("0");
        Optional<TreeHash> hash;
        try {
            long index = Long.parseUnsignedLong(asked);
            OptionalLong kept = tree.hash(index);
            hash =
                    index == 0
                            ? Optional.of(tree.hash())
                            : kept.isPresent()
                                    ? Optional.of(new TreeHash(index, kept.getAsLong()))
                                    : Optional.empty();
        } catch (NumberFormatException e) {
            hash = Optional.empty();
        }
        if (hash.isEmpty()) {
            String text = "no hash is kept for index " + asked;
            PlainAnswers.error(request, response, Status.BAD_REQUEST_400, text);
            return;
        }
        response.header(ClusterId.of(node));
        response.header(PlainAnswers.JSON);
        PlainAnswers.send(request, response, json(hash.get()));
    }

    private static String json(TreeHash hash) {
        return "{\"index\":%s,\"hash\":%s}"
                .formatted(Long.toUnsignedString(hash.index()), Long.toUnsignedString(hash.hash()));
    }

    private static String json(KvHash hash) {
        return "{\"header\":{\"revision\":%d},\"hash\":%d,\"compact_revision\":%d,\"hash_revision\":%d}"
                .formatted(
                        hash.revision(),
                        Integer.toUnsignedLong(hash.hash()),
                        hash.compactRevision(),
                        hash.hashRevision());
    }

    /** Empty for what is none; 0, the current one, for a request that names none. */
    private static Optional<Long> revision(ServerRequest request) {
        String asked =
                request.query()
                        .first("revision")
                        .map(text -> "{\"revision\":" + text + "}")
                        .orElseGet(() -> body(request));
        return parseRevision(asked);
    }

    /** Parses the JSON of a hash request; returns empty if it is malformed. */
    static Optional<Long> parseRevision(String asked) {
        try {
            JsonReader json = new JsonReader(asked);
            long revision = 0;
            for (boolean more = json.beginObject(); more; more = json.moreFields()) {
                if (json.name().equals("revision")) revision = Long.parseLong(json.word());
                else json.skip();
            }
            json.end();
            return Optional.of(revision);
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static String body(ServerRequest request) {
        if (!request.content().hasEntity()) return "";
        try (InputStream in = request.content().inputStream()) {
            return new String(in.readNBytes(BODY_BYTES_MAX), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
