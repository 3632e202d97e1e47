package io.quorate.api.jersey;

import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import jakarta.ws.rs.core.HttpHeaders;
import jakarta.ws.rs.core.SecurityContext;

import org.glassfish.jersey.inject.hk2.AbstractBinder;
import org.glassfish.jersey.internal.MapPropertiesDelegate;
import org.glassfish.jersey.server.ApplicationHandler;
import org.glassfish.jersey.server.ContainerRequest;
import org.glassfish.jersey.server.ResourceConfig;
import org.glassfish.jersey.server.ServerProperties;
import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** A Jersey application built from a {@link ResourceSet}. Thread-safe. */
final class JerseyApplication {
    /** A placeholder, because resources do not use the server's external name. */
    private static final URI BASE_URI = URI.create("http://server/");

    /**
     * The characters other than letters and digits that {@link URI} accepts in paths and queries.
     */
    private static final String URI_PUNCTUATION = "-_.~!$&'()*+,;=:@/?%";

    private static final Pattern INVALID_PERCENT_ESCAPE = Pattern.compile("%(?![0-9a-fA-F]{2})");
    private static final ResponseHead BAD_REQUEST =
            new ResponseHead(400, HeaderFields.of("Content-Type", "text/plain; charset=utf-8"));

    private final ResourceSet resources;
    private volatile @Nullable ApplicationHandler applicationHandler;

    JerseyApplication(ResourceSet resources) {
        this.resources = resources;
    }

    /** Returns Jersey's handler. The first call takes about a second; the fast path makes none. */
    ApplicationHandler jersey() {
        ApplicationHandler current = applicationHandler;
        return current == null ? initializeJersey() : current;
    }

    private synchronized ApplicationHandler initializeJersey() {
        if (applicationHandler == null) {
            applicationHandler = new ApplicationHandler(createResourceConfig(resources));
        }
        return applicationHandler;
    }

    private static ResourceConfig createResourceConfig(ResourceSet resources) {
        ResourceConfig config = new ResourceConfig();
        resources.classes().forEach(config::register);
        resources.providers().forEach(config::register);
        return config.register(new DependencyBinder(resources.dependencies()))
                .register(new StreamingBodyWriter())
                .property(ServerProperties.LOCATION_HEADER_RELATIVE_URI_RESOLUTION_DISABLED, true)
                // Disables unused features that Jersey would scan for at startup.
                .property(ServerProperties.WADL_FEATURE_DISABLE, true)
                .property(ServerProperties.BV_FEATURE_DISABLE, true)
                .property(ServerProperties.FEATURE_AUTO_DISCOVERY_DISABLE, true)
                .property(ServerProperties.METAINF_SERVICES_LOOKUP_DISABLE, true)
                .property(ServerProperties.MOXY_JSON_FEATURE_DISABLE, true)
                .property(ServerProperties.JSON_PROCESSING_FEATURE_DISABLE, true);
    }

    /** Binds each dependency to its concrete class. */
    private static final class DependencyBinder extends AbstractBinder {
        private final List<Object> dependencies;

        DependencyBinder(List<Object> dependencies) {
            this.dependencies = dependencies;
        }

        @Override
        protected void configure() {
            dependencies.forEach(this::bindInstance);
        }

        private <T> void bindInstance(T dependency) {
            @SuppressWarnings("unchecked")
            Class<T> type = (Class<T>) dependency.getClass();
            bind(dependency).to(type);
        }
    }

    /**
     * Handles a request.
     *
     * @return the body that remains to be streamed, or empty if the response is complete
     */
    Optional<StreamingBody> handle(RawRequest rawRequest, HttpResponseWriter response) {
        try {
            if (resources.fastPath().tryHandle(rawRequest, response)) return Optional.empty();
        } catch (RuntimeException e) {
            JerseyResponseWriter.sendInternalError(response, e);
            return Optional.empty();
        }
        return dispatchToJersey(rawRequest, response);
    }

    private Optional<StreamingBody> dispatchToJersey(
            RawRequest rawRequest, HttpResponseWriter response) {
        HttpRequest request = rawRequest.head();
        if (INVALID_PERCENT_ESCAPE.matcher(request.path()).find()) {
            response.send(BAD_REQUEST, "400 Bad Request".getBytes(StandardCharsets.US_ASCII));
            return Optional.empty();
        }
        String target = request.path() + (request.query().isEmpty() ? "" : "?" + request.query());
        var containerRequest =
                new ContainerRequest(
                        BASE_URI,
                        BASE_URI.resolve(
                                INVALID_PERCENT_ESCAPE
                                        .matcher(escapeIllegalCharacters(target))
                                        .replaceAll("%25")),
                        request.method(),
                        AnonymousSecurityContext.INSTANCE,
                        new MapPropertiesDelegate(),
                        jersey().getConfiguration());
        request.forEachHeader(containerRequest::header);
        // etcd does no content negotiation. Jersey would reject values that it cannot parse, and
        // cache the others. Resources can read both fields from the raw request.
        containerRequest.getHeaders().remove(HttpHeaders.ACCEPT);
        containerRequest.getHeaders().remove(HttpHeaders.CONTENT_TYPE);
        containerRequest.setProperty(RawRequest.PROPERTY, rawRequest);
        containerRequest.setEntityStream(new ByteArrayInputStream(rawRequest.body()));
        JerseyResponseWriter writer =
                new JerseyResponseWriter(response, request.method().equals("HEAD"));
        containerRequest.setWriter(writer);
        jersey().handle(containerRequest);
        return writer.streamingBody();
    }

    /** Percent-encodes characters that clients send but {@link URI} rejects, such as braces. */
    private static String escapeIllegalCharacters(String target) {
        StringBuilder escaped = null;
        for (int i = 0; i < target.length(); i++) {
            char c = target.charAt(i);
            boolean allowed =
                    c >= 'a' && c <= 'z'
                            || c >= 'A' && c <= 'Z'
                            || c >= '0' && c <= '9'
                            || URI_PUNCTUATION.indexOf(c) >= 0;
            if (!allowed) {
                if (escaped == null) escaped = new StringBuilder(target).delete(i, target.length());
                // Each char is one byte, because connections decode the target as ISO 8859-1.
                escaped.append('%').append(HexFormat.of().withUpperCase().toHexDigits((byte) c));
            } else if (escaped != null) {
                escaped.append(c);
            }
        }
        return escaped == null ? target : escaped.toString();
    }

    /** Jersey requires a security context. Resources authenticate requests themselves. */
    private enum AnonymousSecurityContext implements SecurityContext {
        INSTANCE;

        @Override
        public @Nullable Principal getUserPrincipal() {
            return null;
        }

        @Override
        public boolean isUserInRole(String role) {
            return false;
        }

        @Override
        public boolean isSecure() {
            return false;
        }

        @Override
        public @Nullable String getAuthenticationScheme() {
            return null;
        }
    }
}
