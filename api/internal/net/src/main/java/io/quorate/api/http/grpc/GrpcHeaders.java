package io.quorate.api.http.grpc;

import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.api.http.GrpcTimeout;
import io.quorate.api.http.HttpStatusException;
import io.quorate.api.http.hpack.HeaderBlockBuilder;
import io.quorate.api.http.hpack.ReceivedHeaders;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/** Converts between gRPC metadata and HTTP/2 header fields, as specified in "gRPC over HTTP2". */
public final class GrpcHeaders {
    public static final String STATUS = "grpc-status";
    static final String MESSAGE = "grpc-message";
    public static final String ENCODING = "grpc-encoding";
    public static final String ACCEPT_ENCODING = "grpc-accept-encoding";

    private static final String CONTENT_TYPE = "application/grpc";
    private static final byte[] RESPONSE_HEADERS =
            new HeaderBlockBuilder().addStatus(200).add("content-type", CONTENT_TYPE).build();

    /** As in grpc-go, the message is sent even if it is empty. Erlang's eetcd relies on that. */
    private static final byte[] OK_TRAILERS =
            new HeaderBlockBuilder().add("grpc-status", "0").add("grpc-message", "").build();

    /** Bounds the key cache, because clients choose the header names. */
    private static final int MAX_CACHED_KEYS = 512;

    private static final int MAX_CACHED_NAME_LENGTH = 64;

    private static final ConcurrentHashMap<String, Metadata.Key<String>> KEY_CACHE =
            new ConcurrentHashMap<>();

    private GrpcHeaders() {}

    /**
     * Returns the application metadata: all fields except pseudo-headers, the status, {@code
     * content-type} and {@code te}.
     *
     * @throws IllegalArgumentException if a name or a base64 value is invalid
     */
    public static Metadata toMetadata(ReceivedHeaders headers) {
        Metadata metadata = new Metadata();
        for (int i = 0; i < headers.size(); i++) {
            String name = headers.name(i);
            if (name.equals("content-type")
                    || name.equals("te")
                    || name.equals(STATUS)
                    || name.equals(MESSAGE)) {
                continue;
            }
            if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
                var key = Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER);
                // A header may carry several comma-separated values.
                for (String value : headers.value(i).split(",", -1)) {
                    metadata.put(key, Base64.getDecoder().decode(value.strip()));
                }
            } else {
                metadata.put(asciiKey(name), headers.value(i));
            }
        }
        return metadata;
    }

    private static Metadata.Key<String> asciiKey(String name) {
        Metadata.Key<String> key = KEY_CACHE.get(name);
        if (key == null) {
            key = Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
            if (KEY_CACHE.size() < MAX_CACHED_KEYS && name.length() <= MAX_CACHED_NAME_LENGTH) {
                KEY_CACHE.put(name, key);
            }
        }
        return key;
    }

    /**
     * Encodes response headers.
     *
     * @param requestType the content type of the request
     * @param encoding the message encoding, or {@code identity}
     */
    public static byte[] responseHeaders(String requestType, Metadata metadata, String encoding) {
        byte[] start = statusAndContentType(requestType);
        if (metadata.keys().isEmpty() && encoding.equals("identity")) {
            return start;
        }
        HeaderBlockBuilder block = new HeaderBlockBuilder().add(start);
        if (!encoding.equals("identity")) {
            block.add(ENCODING, encoding);
        }
        addMetadata(block, metadata);
        return block.build();
    }

    /**
     * Repeats the subtype of the request, as grpc-go does, if it names the only supported codec.
     */
    private static byte[] statusAndContentType(String requestType) {
        return requestType.equals(CONTENT_TYPE + "+proto")
                ? new HeaderBlockBuilder().addStatus(200).add("content-type", requestType).build()
                : RESPONSE_HEADERS;
    }

    /**
     * Encodes trailers.
     *
     * @param requestType the content type of the request
     * @param headersSent false for a Trailers-Only response, which includes the response headers
     */
    public static byte[] trailers(
            String requestType, Status status, Metadata metadata, boolean headersSent) {
        if (headersSent && status.isOk() && metadata.keys().isEmpty()) {
            return OK_TRAILERS;
        }
        HeaderBlockBuilder block = new HeaderBlockBuilder();
        if (!headersSent) {
            block.add(statusAndContentType(requestType));
        }
        block.add("grpc-status", Integer.toString(status.getCode().value()));
        block.add(
                "grpc-message",
                percentEncode(Objects.requireNonNullElse(status.getDescription(), "")));
        addMetadata(block, metadata);
        return block.build();
    }

    /**
     * Encodes the response to an invalid gRPC request: an HTTP error status, plus a gRPC status for
     * clients that read it.
     */
    public static byte[] httpError(int httpStatus, Status status) {
        return new HeaderBlockBuilder()
                .addStatus(httpStatus)
                .add("content-type", "text/plain; charset=utf-8")
                .add("grpc-status", Integer.toString(status.getCode().value()))
                .add("grpc-message", percentEncode(status.getDescription()))
                .build();
    }

    private static void addMetadata(HeaderBlockBuilder block, Metadata metadata) {
        for (String name : metadata.keys()) {
            if (name.equals("content-type")
                    || name.equals("te")
                    || name.startsWith("grpc-status")) {
                continue;
            }
            if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
                var key = Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER);
                for (byte[] value : metadata.getAll(key)) {
                    block.add(name, Base64.getEncoder().withoutPadding().encodeToString(value));
                }
            } else {
                for (String value : metadata.getAll(asciiKey(name))) {
                    block.add(name, value);
                }
            }
        }
    }

    /** Percent-encodes {@code %} and all UTF-8 bytes outside printable ASCII. */
    static String percentEncode(String message) {
        byte[] bytes = message.getBytes(StandardCharsets.UTF_8);
        StringBuilder out = new StringBuilder(bytes.length + 16);
        for (byte b : bytes) {
            if (b >= ' ' && b < 0x7f && b != '%') {
                out.append((char) b);
            } else {
                out.append('%')
                        .append(Character.toUpperCase(Character.forDigit(b >> 4 & 15, 16)))
                        .append(Character.toUpperCase(Character.forDigit(b & 15, 16)));
            }
        }
        return out.toString();
    }

    /** Reverses {@link #percentEncode}. Malformed escapes are left unchanged. */
    static String percentDecode(String text) {
        if (text.indexOf('%') < 0) {
            return text;
        }
        byte[] in = text.getBytes(StandardCharsets.ISO_8859_1);
        byte[] out = new byte[in.length];
        int length = 0;
        for (int i = 0; i < in.length; i++) {
            int high = i + 2 < in.length && in[i] == '%' ? Character.digit(in[i + 1], 16) : -1;
            int low = high < 0 ? -1 : Character.digit(in[i + 2], 16);
            if (low < 0) {
                out[length++] = in[i];
            } else {
                out[length++] = (byte) (high << 4 | low);
                i += 2;
            }
        }
        return new String(out, 0, length, StandardCharsets.UTF_8);
    }

    /**
     * Encodes request headers.
     *
     * @param timeoutNanos the time remaining until the deadline; empty for none
     * @param encoding the message encoding, or {@code identity}
     */
    public static byte[] requestHeaders(
            boolean tls,
            String authority,
            String method,
            String userAgent,
            OptionalLong timeoutNanos,
            String encoding,
            Metadata metadata) {
        HeaderBlockBuilder block =
                new HeaderBlockBuilder()
                        .addPostPseudoHeaders(tls, authority, "/" + method)
                        .add("content-type", "application/grpc")
                        .add("te", "trailers")
                        .add("user-agent", userAgent);
        if (timeoutNanos.isPresent()) {
            block.add("grpc-timeout", GrpcTimeout.format(timeoutNanos.getAsLong()));
        }
        if (!encoding.equals("identity")) {
            block.add(ENCODING, encoding);
        }
        addMetadata(block, metadata);
        return block.build();
    }

    /**
     * Extracts the gRPC status from response headers or trailers ("gRPC over HTTP2", section
     * "Responses").
     */
    public static Status parseStatus(ReceivedHeaders headers) {
        String code = headers.firstValue(STATUS);
        if (code.isEmpty()) {
            return Status.UNKNOWN.withDescription("the server sent no grpc-status");
        }
        Status status;
        try {
            status = Status.fromCodeValue(Integer.parseInt(code));
        } catch (NumberFormatException e) {
            return Status.UNKNOWN.withDescription("malformed grpc-status: " + code);
        }
        String message = headers.firstValue(MESSAGE);
        return message.isEmpty() ? status : status.withDescription(percentDecode(message));
    }

    /** Derives a status from a non-gRPC response, following "HTTP to gRPC Status Code Mapping". */
    public static Status fromHttpStatus(String code, String contentType) {
        Status status =
                switch (code) {
                    case "400" -> Status.INTERNAL;
                    case "401" -> Status.UNAUTHENTICATED;
                    case "403" -> Status.PERMISSION_DENIED;
                    case "404" -> Status.UNIMPLEMENTED;
                    case "429", "502", "503", "504" -> Status.UNAVAILABLE;
                    default -> Status.UNKNOWN;
                };
        return status.withCause(new HttpStatusException(code))
                .withDescription(
                        "unexpected HTTP status " + code + ", content-type \"" + contentType + '"');
    }
}
