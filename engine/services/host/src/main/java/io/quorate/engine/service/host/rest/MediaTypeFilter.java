package io.quorate.engine.service.host.rest;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import jakarta.ws.rs.Consumes;
import jakarta.ws.rs.Produces;
import jakarta.ws.rs.core.HttpHeaders;
import jakarta.ws.rs.core.MediaType;
import jakarta.ws.rs.core.MultivaluedMap;
import jakarta.ws.rs.ext.ContextResolver;

import org.glassfish.jersey.message.internal.AcceptableMediaType;
import org.glassfish.jersey.message.internal.HttpHeaderReader;

import java.lang.reflect.AnnotatedElement;
import java.text.ParseException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Limits the distinct media types that clients can present to a Jersey application, whose caches of
 * entity providers never evict a media type. Common types, and those that the plugin's classes
 * declare, are always admitted. Thread-safe.
 */
final class MediaTypeFilter {
    static final int MAX_UNDECLARED_TYPES = 256;

    /** RFC 6838, section 4.2. */
    private static final int MAX_NAME_CHARS = 127;

    private static final int MAX_PARAMETERS_CHARS = 256;

    /** Whether parameters distinguish types, as they do in the cache of context resolvers. */
    private final boolean parametersMatter;

    // Guarded by this.
    private final Set<MediaType> admitted = new HashSet<>();
    private int undeclaredTypes;

    MediaTypeFilter(List<Class<?>> restClasses) {
        parametersMatter = restClasses.stream().anyMatch(ContextResolver.class::isAssignableFrom);
        admitted.addAll(
                List.of(
                        MediaType.WILDCARD_TYPE,
                        MediaType.APPLICATION_FORM_URLENCODED_TYPE,
                        MediaType.APPLICATION_JSON_TYPE,
                        MediaType.APPLICATION_OCTET_STREAM_TYPE,
                        MediaType.TEXT_PLAIN_TYPE));
        for (Class<?> type : restClasses) {
            addDeclared(type);
            for (AnnotatedElement method : type.getMethods()) addDeclared(method);
        }
    }

    private void addDeclared(AnnotatedElement element) {
        for (Consumes consumes : element.getAnnotationsByType(Consumes.class)) {
            addDeclared(consumes.value());
        }
        for (Produces produces : element.getAnnotationsByType(Produces.class)) {
            addDeclared(produces.value());
        }
    }

    private synchronized void addDeclared(String[] lists) {
        for (String list : lists) {
            for (MediaType type : parse(list)) admitted.add(cacheKey(type));
        }
    }

    /**
     * Removes the types that are not admitted from {@code Accept}.
     *
     * @throws StatusRuntimeException if none remains, if the {@code Content-Type} is not admitted,
     *     or if either field is malformed
     */
    void filter(MultivaluedMap<String, String> headers) {
        for (String value : headers.getOrDefault(HttpHeaders.CONTENT_TYPE, List.of())) {
            if (!value.isBlank() && !admit(parseContentType(value))) {
                throw unsupported(HttpHeaders.CONTENT_TYPE);
            }
        }
        List<? extends MediaType> accepted =
                parse(String.join(",", headers.getOrDefault(HttpHeaders.ACCEPT, List.of())));
        List<? extends MediaType> kept = accepted.stream().filter(this::admit).toList();
        if (kept.size() == accepted.size()) return;
        if (kept.isEmpty()) throw unsupported(HttpHeaders.ACCEPT);
        headers.putSingle(
                HttpHeaders.ACCEPT,
                kept.stream().map(MediaType::toString).collect(Collectors.joining(",")));
    }

    private synchronized boolean admit(MediaType type) {
        MediaType name = cacheKey(type);
        if (admitted.contains(name)) return true;
        if (undeclaredTypes == MAX_UNDECLARED_TYPES
                || name.getType().length() > MAX_NAME_CHARS
                || name.getSubtype().length() > MAX_NAME_CHARS
                || name.getParameters().toString().length() > MAX_PARAMETERS_CHARS) {
            return false;
        }
        undeclaredTypes++;
        return admitted.add(name);
    }

    /** Returns a type without the parameters that add no entry, or only one, to the caches. */
    private MediaType cacheKey(MediaType type) {
        Map<String, String> parameters = new HashMap<>();
        if (parametersMatter) {
            parameters.putAll(type.getParameters());
            if (type instanceof AcceptableMediaType) parameters.remove("q");
            if ("utf-8".equalsIgnoreCase(parameters.get(MediaType.CHARSET_PARAMETER))) {
                parameters.remove(MediaType.CHARSET_PARAMETER);
            }
        }
        return new MediaType(type.getType(), type.getSubtype(), parameters);
    }

    /** Unlike {@link #parse}, this adds nothing to Jersey's cache of lists. */
    private static MediaType parseContentType(String value) {
        try {
            return MediaType.valueOf(value);
        } catch (IllegalArgumentException e) {
            throw malformed(e);
        }
    }

    private static List<? extends MediaType> parse(String list) {
        try {
            return list.isBlank() ? List.of() : HttpHeaderReader.readAcceptMediaType(list);
        } catch (ParseException | IllegalArgumentException e) {
            throw malformed(e);
        }
    }

    private static StatusRuntimeException malformed(Exception cause) {
        return Status.INVALID_ARGUMENT
                .withDescription("malformed media type")
                .withCause(cause)
                .asRuntimeException();
    }

    private static StatusRuntimeException unsupported(String header) {
        return Status.INVALID_ARGUMENT
                .withDescription("unsupported media type in " + header)
                .asRuntimeException();
    }
}
