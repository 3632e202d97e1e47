package io.quorate.engine.service.host.rest;

import io.grpc.Status;
import io.quorate.engine.service.host.call.Statuses;
import io.quorate.engine.service.host.memory.Charge;

import jakarta.ws.rs.core.Configuration;
import jakarta.ws.rs.core.Form;
import jakarta.ws.rs.core.MediaType;
import jakarta.ws.rs.core.MultivaluedMap;
import jakarta.ws.rs.core.SecurityContext;

import org.glassfish.jersey.internal.MapPropertiesDelegate;
import org.glassfish.jersey.internal.PropertiesDelegate;
import org.glassfish.jersey.server.ContainerRequest;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.Reader;
import java.lang.annotation.Annotation;
import java.lang.reflect.Type;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * A request that reserves memory before Jersey parses it. A path segment, parameter, list element
 * or form field of one or two bytes becomes objects of several hundred. Methods throw {@link
 * io.grpc.StatusRuntimeException} if there are too many, or no memory. Used by one thread at a
 * time.
 */
final class ChargedRequest extends ContainerRequest {
    /** The limit for a form, and separately for the target and header fields together. */
    private static final int MAX_ELEMENTS = 1000;

    /** Jersey keeps an encoded and a decoded form of an element, each with a map or a list. */
    private static final int ELEMENT_BYTES = 512;

    /** Text is buffered, converted to UTF-16, split and decoded. */
    private static final int TEXT_COPIES = 8;

    /** The allowance for a tree, such as a DOM or what a plugin's JSON provider builds. */
    private static final int TREE_EXPANSION = 32;

    /** The charge for the body covers these. */
    private static final Set<Class<?>> UNPARSED_TYPES =
            Set.of(byte[].class, String.class, InputStream.class, Reader.class);

    /** In these, the separators of a form can be counted without decoding it. */
    private static final Set<String> FORM_CHARSETS = Set.of("utf-8", "us-ascii", "iso-8859-1");

    private final Charge charge;
    private byte[] body = new byte[0];
    private long headBytes;

    /**
     * Creates a request without header fields or a body.
     *
     * @param charge an empty charge for the parsed parts of the request
     */
    ChargedRequest(
            URI base,
            URI target,
            String method,
            SecurityContext caller,
            Configuration configuration,
            Charge charge) {
        super(base, target, method, caller, new MapPropertiesDelegate(), configuration);
        this.charge = charge;
    }

    /** Reserves the memory for the target and the header fields, once all have been added. */
    void chargeHead() {
        String target = getRequestUri().toString();
        long elements = count(target, "/;&");
        headBytes = ELEMENT_BYTES * elements + (long) TEXT_COPIES * target.length();
        for (Map.Entry<String, List<String>> header : getHeaders().entrySet()) {
            for (String value : header.getValue()) {
                elements += 1 + count(value, ",;");
                headBytes += headerBytes(header.getKey(), value);
            }
        }
        requireFew(elements, "path segments, parameters and header values");
        reserve(0);
    }

    /** Estimates the heap that a parsed header field occupies. */
    static long headerBytes(String name, String value) {
        return ELEMENT_BYTES * (1 + count(value, ",;"))
                + (long) TEXT_COPIES * (name.length() + value.length());
    }

    void setBody(byte[] bytes) {
        body = bytes;
        setEntityStream(new ByteArrayInputStream(bytes));
    }

    @Override
    public <T> T readEntity(Class<T> rawType) {
        return readEntity(rawType, rawType, new Annotation[0]);
    }

    @Override
    public <T> T readEntity(Class<T> rawType, Annotation[] annotations) {
        return readEntity(rawType, rawType, annotations);
    }

    @Override
    public <T> T readEntity(Class<T> rawType, Type type) {
        return readEntity(rawType, type, new Annotation[0]);
    }

    /** Jersey's own overloads do not all dispatch to the one that charges. */
    @Override
    public <T> T readEntity(Class<T> rawType, Type type, Annotation[] annotations) {
        return readEntity(rawType, type, annotations, getPropertiesDelegate());
    }

    /** The resource's type selects the parser, whichever media type the client has declared. */
    @Override
    public <T> T readEntity(
            Class<T> rawType, Type type, Annotation[] annotations, PropertiesDelegate properties) {
        if (rawType == Form.class || rawType == MultivaluedMap.class) {
            reserve(formBytes());
        } else if (!UNPARSED_TYPES.contains(rawType)) {
            reserve((long) TREE_EXPANSION * body.length);
        }
        return super.readEntity(rawType, type, annotations, properties);
    }

    private long formBytes() {
        MediaType mediaType = getMediaType();
        String charset =
                mediaType == null
                        ? null
                        : mediaType.getParameters().get(MediaType.CHARSET_PARAMETER);
        if (charset != null && !FORM_CHARSETS.contains(charset.toLowerCase(Locale.ROOT))) {
            throw Status.INVALID_ARGUMENT
                    .withDescription("the charset of the form is not supported; use UTF-8")
                    .asRuntimeException();
        }
        long fields = 1;
        for (byte b : body) fields += b == '&' ? 1 : 0;
        requireFew(fields, "form fields");
        return ELEMENT_BYTES * fields + (long) TEXT_COPIES * body.length;
    }

    private void reserve(long entityBytes) {
        if (!charge.growTo(headBytes + entityBytes)) {
            throw Statuses.OVERLOADED.asRuntimeException();
        }
    }

    private static long count(String text, String separators) {
        return text.chars().filter(c -> separators.indexOf(c) >= 0).count();
    }

    private static void requireFew(long count, String what) {
        if (count <= MAX_ELEMENTS) return;
        throw Status.INVALID_ARGUMENT
                .withDescription(
                        "the request has %d %s; the limit is %d"
                                .formatted(count, what, MAX_ELEMENTS))
                .asRuntimeException();
    }
}
