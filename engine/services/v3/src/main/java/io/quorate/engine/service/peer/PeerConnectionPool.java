package io.quorate.engine.service.peer;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.Response;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.state.model.Member;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.MalformedURLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;

/**
 * Sends HTTP requests to the peer URLs of other members over pooled connections. All requests
 * block, and an interrupt aborts them. Thread-safe.
 */
final class PeerConnectionPool implements AutoCloseable {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

    /** Members never request key-value data from each other, so all responses are small. */
    private static final int MAX_RESPONSE_BYTES = 1 << 20;

    private final TlsLayer tls;
    private @Nullable HttpClient client;
    private boolean closed;

    /** The peer URL to try first, by member ID. Absent until the member's first URL has failed. */
    private final Map<Long, String> preferredUrls = new ConcurrentHashMap<>();

    PeerConnectionPool(TlsLayer tls) {
        this.tls = tls;
    }

    /** A response with a status other than 200. */
    static final class HttpStatusException extends IOException {
        private static final long serialVersionUID = 1;

        private final int status;
        private final String body;

        HttpStatusException(int status, String body) {
            super(body.isEmpty() ? "peer returned status " + status : body);
            this.status = status;
            this.body = body;
        }

        /** Returns the status code. */
        int status() {
            return status;
        }

        /** Returns the response body without leading and trailing whitespace. */
        String body() {
            return body;
        }
    }

    private Response exchange(String url, Request request) throws IOException {
        MemberUrl origin;
        try {
            origin = MemberUrl.parse(url);
        } catch (InvalidValueException e) {
            throw new MalformedURLException(e.getMessage());
        }
        Response response = client().send(origin, request.withMaxResponseBytes(MAX_RESPONSE_BYTES));
        if (response.status() != 200) {
            throw new HttpStatusException(response.status(), response.text().strip());
        }
        return response;
    }

    /**
     * Tries the peer URLs of a member until one responds, beginning with the URL that responded
     * last time.
     *
     * @throws HttpStatusException for any status but 200
     * @throws IOException if no URL responds
     */
    Response exchange(Member member, Request request) throws IOException {
        return exchange(member, request, _ -> true);
    }

    /**
     * Like {@link #exchange(Member, Request)}, but also tries the next URL after an error status
     * other than 404, because a URL may lead to a member of another cluster.
     */
    Response query(Member member, Request request) throws IOException {
        return exchange(member, request, status -> status == 404);
    }

    private Response exchange(Member member, Request request, IntPredicate isFinalStatus)
            throws IOException {
        List<String> urls = new ArrayList<>(member.peerUrls());
        String preferredUrl = preferredUrls.get(member.id());
        if (urls.remove(preferredUrl)) urls.addFirst(preferredUrl);
        IOException lastError = new IOException("the member has no peer URL");
        for (int i = 0; i < urls.size() && !Thread.currentThread().isInterrupted(); i++) {
            // A URL that has responded with an error is given up only for one that succeeds.
            if (i > 0 && !(lastError instanceof HttpStatusException)) {
                preferredUrls.put(member.id(), urls.get(i));
            }
            try {
                Response response = exchange(urls.get(i), request);
                if (i > 0) preferredUrls.put(member.id(), urls.get(i));
                return response;
            } catch (HttpStatusException e) {
                if (isFinalStatus.test(e.status())) throw e;
                lastError = e;
            } catch (IOException e) {
                lastError = e;
            }
        }
        throw lastError;
    }

    /**
     * Returns the HTTP client. It is created on first use, so that a member without peers does not
     * load the HTTP library.
     */
    private synchronized HttpClient client() throws IOException {
        if (closed) throw new IOException("this member is stopping");
        if (client == null) {
            client = new HttpClient(tls, CONNECT_TIMEOUT, PeerClient.MAX_CONCURRENT_RENEWALS);
        }
        return client;
    }

    /** Closes all connections; requests in flight and later requests fail. */
    @Override
    public synchronized void close() {
        closed = true;
        if (client != null) client.close();
    }
}
