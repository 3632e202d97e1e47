package io.quorate.api.http.server.helidon;

import io.helidon.http.BadRequestException;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import org.jspecify.annotations.Nullable;

import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;

/** Passes a request of any HTTP version to Helidon's router. Helidon parses no HTTP message. */
public final class HelidonRouter {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.http.server");
    private static final ResponseHead BAD_REQUEST =
            new ResponseHead(400, HeaderFields.of("Content-Type", "text/plain; charset=utf-8"));

    /** The body of a request, which a route reads on demand. */
    public interface Body {
        /**
         * Blocks until more of the body has arrived.
         *
         * @return a new array, or null at the end of the body
         * @throws CloseConnectionException if the rest cannot be read
         */
        byte @Nullable [] nextChunk();
    }

    private HelidonRouter() {}

    /**
     * Runs the connection's routes on the calling thread, and ends or resets the response.
     *
     * @param body null if the request has none. A route may leave a part of it unread
     */
    public static void route(
            ConnectionContext connection,
            HttpRequest request,
            @Nullable Body body,
            HttpResponseWriter writer) {
        HttpRouting routing = connection.router().routing(HttpRouting.class, HttpRouting.empty());
        boolean complete = false;
        try {
            var routed = new RoutedRequest(connection, request, body, writer, routing.security());
            var response = new RoutedResponse(connection, routed, writer);
            routing.route(connection, routed, response);
            complete = response.isComplete();
        } catch (BadRequestException e) {
            writer.send(BAD_REQUEST, "400 Bad Request".getBytes(StandardCharsets.US_ASCII));
            complete = true;
        } catch (CloseConnectionException e) {
            // The client has disconnected, or the server has no memory for the exchange.
        } catch (RuntimeException e) {
            LOG.log(Level.WARNING, "failed to complete an HTTP response", e);
        } finally {
            if (!complete) writer.resetStream();
        }
    }
}
