package io.quorate.engine.service.host.rest;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.helidon.common.buffers.DataReader;
import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.http.Handler;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.engine.service.host.call.CallScope;
import io.quorate.engine.service.host.call.MemberAccess;
import io.quorate.engine.service.host.call.Statuses;
import io.quorate.engine.service.host.connection.GuardedConnection;
import io.quorate.engine.service.host.connection.GuardedStream;
import io.quorate.engine.service.host.memory.Charge;

import jakarta.ws.rs.core.SecurityContext;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Lock;

/**
 * Passes a request below {@code /PLUGIN/} to that plugin's Jersey application. Requests and
 * responses are buffered, because Helidon does not report a disconnect to an HTTP handler.
 * Thread-safe.
 */
public final class RestHandler implements Handler {
    /** A placeholder, because resources do not know the server's external name. */
    private static final String ORIGIN = "http://server";

    private static final Set<String> READ_METHODS = Set.of("GET", "HEAD", "OPTIONS");
    private static final int READ_BYTES = 4096;

    /** The buffer has room to grow, and it is copied here and by the resource. */
    private static final int REQUEST_COPIES = 4;

    private final Map<String, PluginApplication> applications;
    private final MemberAccess member;
    private final HeaderCacheLimiter headerCaches = new HeaderCacheLimiter(System::nanoTime);

    /**
     * Creates the handler.
     *
     * @param applications by plugin name
     */
    public RestHandler(Map<String, PluginApplication> applications, MemberAccess member) {
        this.applications = Map.copyOf(applications);
        this.member = member;
    }

    @Override
    public void handle(ServerRequest request, ServerResponse response) {
        String path = request.prologue().uriPath().rawPath();
        String plugin = path.startsWith("/") ? path.split("/", 3)[1] : "";
        PluginApplication application = applications.get(plugin);
        if (application == null) {
            sendError(response, 404, "not found");
            return;
        }
        String method = request.prologue().method().text();
        try (CallScope scope =
                        new CallScope(
                                member,
                                application.runner(),
                                method + " " + path,
                                credentials(request),
                                GuardedConnection.current().attributes(),
                                CallScope.Client.BUFFERED);
                Charge requestCharge = member.memory().forCall();
                Charge parsedCharge = member.memory().forCall();
                Charge responseCharge = member.memory().forCall()) {
            if (!READ_METHODS.contains(method)) scope.markWrite();
            BufferedResponse result =
                    new BufferedResponse(responseCharge, member.maxMessageBytes());
            Status status = scope.admit();
            try {
                if (status.isOk()) {
                    ChargedRequest converted =
                            convert(request, plugin, application, scope, parsedCharge);
                    converted.setBody(readBody(request, requestCharge));
                    // The credentials may have expired while the client was sending.
                    status = scope.admit();
                    if (status.isOk()) {
                        status = scope.run(() -> result.produce(application, converted)).join();
                    }
                }
            } catch (StatusRuntimeException e) {
                status = e.getStatus();
            }
            scope.endRequests();
            int code = status.isOk() ? result.status() : Statuses.toHttp(status);
            scope.audit(
                    Integer.toString(code),
                    status.isOk() ? "" : Statuses.message(status),
                    code == 401 || code == 403);
            if (status.isOk()) sendResult(response, result);
            else sendError(response, code, Statuses.message(status));
        }
    }

    private static Metadata credentials(ServerRequest request) {
        Metadata headers = new Metadata();
        request.headers()
                .first(HeaderNames.AUTHORIZATION)
                .ifPresent(value ->
                        headers.put(
                                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                                value));
        return headers;
    }

    private ChargedRequest convert(
            ServerRequest request,
            String plugin,
            PluginApplication application,
            CallScope scope,
            Charge charge) {
        String query = request.prologue().query().rawValue();
        String path = request.prologue().uriPath().rawPath();
        String base = "/" + plugin + "/";
        URI target;
        try {
            target =
                    URI.create(
                            ORIGIN
                                    + (path.startsWith(base) ? path : base)
                                    + (query.isEmpty() ? "" : "?" + query));
        } catch (IllegalArgumentException e) {
            throw Status.INVALID_ARGUMENT
                    .withDescription("invalid request target")
                    .asRuntimeException();
        }
        var converted =
                new ChargedRequest(
                        URI.create(ORIGIN + base),
                        target,
                        request.prologue().method().text(),
                        new CallerContext(scope, request.isSecure()),
                        application.jersey().getConfiguration(),
                        charge);
        for (Header header : request.headers()) {
            if (!CallScope.isCredential(header.headerName().lowerCase())) {
                converted.headers(header.name(), header.allValues());
            }
        }
        converted.chargeHead();
        headerCaches.admit(converted.getHeaders());
        application.mediaTypes().filter(converted.getHeaders());
        return converted;
    }

    private byte[] readBody(ServerRequest request, Charge charge) {
        GuardedConnection connection = GuardedConnection.current();
        var body = new ByteArrayOutputStream();
        if (!request.content().hasEntity()) return new byte[0];
        try (var _ = connection.beginWait()) {
            InputStream in = request.content().inputStream();
            byte[] buffer = new byte[READ_BYTES];
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                long size = (long) body.size() + count;
                if (size > member.maxMessageBytes()) {
                    throw Statuses.tooLarge("the request", size, member.maxMessageBytes())
                            .asRuntimeException();
                }
                if (!charge.growTo(REQUEST_COPIES * size)) {
                    throw Statuses.OVERLOADED.asRuntimeException();
                }
                body.write(buffer, 0, count);
            }
        } catch (IOException
                | UncheckedIOException
                | DataReader.InsufficientDataAvailableException e) {
            throw new CloseConnectionException("cannot read the request", e);
        }
        // Helidon reports an interrupted read as the end of the body.
        if (connection.isClosed()
                || GuardedStream.current().map(GuardedStream::isCancelled).orElse(false)) {
            throw Status.CANCELLED.asRuntimeException();
        }
        return body.toByteArray();
    }

    private static void sendResult(ServerResponse response, BufferedResponse result) {
        result.headers()
                .forEach((name, values) -> {
                    if (!name.equalsIgnoreCase("content-length")) {
                        response.header(name, values.toArray(String[]::new));
                    }
                });
        send(response, result.status(), result.body());
    }

    private static void sendError(ServerResponse response, int code, String message) {
        if (code == 401) response.header("WWW-Authenticate", "Bearer");
        response.header("Content-Type", "text/plain; charset=utf-8")
                .header("X-Content-Type-Options", "nosniff");
        send(response, code, (message + "\n").getBytes(StandardCharsets.UTF_8));
    }

    private static void send(ServerResponse response, int code, byte[] body) {
        if (GuardedStream.current().map(GuardedStream::isCancelled).orElse(false)) {
            throw new CloseConnectionException("the stream was reset");
        }
        Lock lock = GuardedConnection.current().sendWindowLock();
        lock.lock();
        try (var _ = GuardedConnection.current().beginWait()) {
            response.status(code).send(body);
        } finally {
            lock.unlock();
        }
    }

    /** Tells resources who the caller is. Roles are not exposed; the store enforces them. */
    private record CallerContext(CallScope scope, boolean isSecure) implements SecurityContext {
        @Override
        public @Nullable Principal getUserPrincipal() {
            String user = scope.user();
            return user.isEmpty() ? null : () -> user;
        }

        @Override
        public boolean isUserInRole(String role) {
            return false;
        }

        @Override
        public @Nullable String getAuthenticationScheme() {
            return null;
        }
    }
}
