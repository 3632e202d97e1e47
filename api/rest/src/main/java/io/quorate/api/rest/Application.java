package io.quorate.api.rest;

import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.grpc.ReplyHead;

import jakarta.ws.rs.core.SecurityContext;

import org.glassfish.jersey.inject.hk2.AbstractBinder;
import org.glassfish.jersey.internal.MapPropertiesDelegate;
import org.glassfish.jersey.server.ApplicationHandler;
import org.glassfish.jersey.server.ContainerRequest;
import org.glassfish.jersey.server.ResourceConfig;
import org.glassfish.jersey.server.ServerProperties;

import java.io.ByteArrayInputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Jersey with some resources. Any thread. */
final class Application {
    /** Resources do not ask by which name the client knows the server. */
    private static final URI BASE = URI.create("http://server/");

    /** What {@link URI} takes in paths and queries beside letters and digits. */
    private static final String ALLOWED = "-_.~!$&'()*+,;=:@/?%";

    private static final Pattern BAD_ESCAPE = Pattern.compile("%(?![0-9a-fA-F]{2})");
    private static final ReplyHead BAD_REQUEST =
            new ReplyHead(400, HeaderFields.of("Content-Type", "text/plain; charset=utf-8"));

    private final ResourceConfig config;
    private final ApplicationHandler jersey;
    private final Shortcut shortcut;

    Application(Resources resources) {
        this.config = config(resources);
        this.jersey = new ApplicationHandler(config);
        this.shortcut = resources.shortcut();
    }

    private static ResourceConfig config(Resources resources) {
        ResourceConfig config = new ResourceConfig();
        resources.classes().forEach(config::register);
        resources.providers().forEach(config::register);
        return config.register(new Parts(resources.parts()))
                .register(new LateBodyWriter())
                .property(ServerProperties.LOCATION_HEADER_RELATIVE_URI_RESOLUTION_DISABLED, true)
                // What would be looked for at the start.
                .property(ServerProperties.WADL_FEATURE_DISABLE, true)
                .property(ServerProperties.BV_FEATURE_DISABLE, true)
                .property(ServerProperties.FEATURE_AUTO_DISCOVERY_DISABLE, true)
                .property(ServerProperties.METAINF_SERVICES_LOOKUP_DISABLE, true)
                .property(ServerProperties.MOXY_JSON_FEATURE_DISABLE, true)
                .property(ServerProperties.JSON_PROCESSING_FEATURE_DISABLE, true);
    }

    /** Gives each part where its class is asked for. */
    private static final class Parts extends AbstractBinder {
        private final List<Object> parts;

        Parts(List<Object> parts) {
            this.parts = parts;
        }

        @Override
        protected void configure() {
            parts.forEach(this::give);
        }

        private <T> void give(T part) {
            @SuppressWarnings("unchecked")
            Class<T> type = (Class<T>) part.getClass();
            bind(part).to(type);
        }
    }

    /**
     * Answers a request.
     *
     * @return what is left to write of an answer whose head is begun; empty when all is sent
     */
    Optional<LateBody> answer(RawRequest raw, HttpReply reply) {
        try {
            if (shortcut.answer(raw, reply)) return Optional.empty();
        } catch (RuntimeException e) {
            Answer.fail(reply, e);
            return Optional.empty();
        }
        return route(raw, reply);
    }

    private Optional<LateBody> route(RawRequest raw, HttpReply reply) {
        HttpRequest request = raw.head();
        if (BAD_ESCAPE.matcher(request.path()).find()) {
            reply.send(BAD_REQUEST, "400 Bad Request".getBytes(StandardCharsets.US_ASCII));
            return Optional.empty();
        }
        String target = request.path() + (request.query().isEmpty() ? "" : "?" + request.query());
        var incoming =
                new ContainerRequest(
                        BASE,
                        BASE.resolve(BAD_ESCAPE.matcher(escaped(target)).replaceAll("%25")),
                        request.method(),
                        Unnamed.CLIENT,
                        new MapPropertiesDelegate(),
                        config);
        request.headers(incoming::header);
        incoming.setProperty(RawRequest.PROPERTY, raw);
        incoming.setEntityStream(new ByteArrayInputStream(raw.body()));
        Answer answer = new Answer(reply, request.method().equals("HEAD"));
        incoming.setWriter(answer);
        jersey.handle(incoming);
        return answer.late();
    }

    /** Clients send more than {@link URI} takes, such as braces. */
    private static String escaped(String target) {
        StringBuilder escaped = null;
        for (int i = 0; i < target.length(); i++) {
            char c = target.charAt(i);
            boolean allowed =
                    c >= 'a' && c <= 'z'
                            || c >= 'A' && c <= 'Z'
                            || c >= '0' && c <= '9'
                            || ALLOWED.indexOf(c) >= 0;
            if (!allowed && escaped == null) {
                escaped = new StringBuilder(target).delete(i, target.length());
            }
            if (!allowed) {
                // A char is a byte here: so connections read them.
                escaped.append('%').append(HexFormat.of().withUpperCase().toHexDigits((byte) c));
            } else if (escaped != null) {
                escaped.append(c);
            }
        }
        return escaped == null ? target : escaped.toString();
    }

    /** Jersey insists on an object that tells the client's name and role. */
    private enum Unnamed implements SecurityContext {
        CLIENT;

        @Override
        public Principal getUserPrincipal() {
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
        public String getAuthenticationScheme() {
            return null;
        }
    }
}
