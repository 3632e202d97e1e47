package io.quorate.plugin.s3;

import io.quorate.spi.plugin.Settings;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;
import software.amazon.awssdk.services.s3.model.S3Exception;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;

import javax.net.ssl.SSLHandshakeException;

/** A prefix in a bucket, and a client for it, which is created on first use. Thread-safe. */
final class S3Location {
    private final String bucket;
    private final String prefix;
    private final S3ClientFactory clients;
    private final AtomicReference<@Nullable S3Client> client = new AtomicReference<>();
    private volatile boolean closed;

    interface Call<T> {
        T run(S3Client s3) throws IOException;
    }

    /**
     * Parses {@code s3://BUCKET/PREFIX} and the settings.
     *
     * @param kind {@code backup} or {@code witness}, for messages
     * @throws IllegalArgumentException if the URL or a setting is invalid
     */
    S3Location(String kind, URI url, Settings settings, Duration defaultTimeout) {
        // URI.getHost() rejects names with underscores, which some services allow.
        String authority = url.getRawAuthority();
        if (authority == null || !authority.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
            throw new IllegalArgumentException(
                    "the %s URL %s does not start with a bucket name; write s3://BUCKET/PREFIX, and name the server with --%1$s-setting=s3.endpoint=URL"
                            .formatted(kind, url));
        }
        var path = new StringBuilder();
        for (String segment : url.getPath().split("/", -1)) {
            if (segment.equals(".") || segment.equals("..")) {
                throw new IllegalArgumentException(
                        "the %s URL %s has a . or .. segment; remove it".formatted(kind, url));
            }
            if (!segment.isEmpty()) path.append(segment).append('/');
        }
        bucket = authority;
        prefix = path.toString();
        clients = new S3ClientFactory(settings, defaultTimeout);
    }

    String bucket() {
        return bucket;
    }

    /** Returns the start of all keys; empty, or ending with a slash. */
    String prefix() {
        return prefix;
    }

    /** Status 404 alone may also mean a missing bucket, or come from a proxy. */
    static boolean isMissingKey(S3Exception e) {
        return hasCode(e, "NoSuchKey");
    }

    private static boolean hasCode(S3Exception e, String errorCode) {
        return e.awsErrorDetails() != null && errorCode.equals(e.awsErrorDetails().errorCode());
    }

    /** Runs requests, and reports any failure with the operation, the key and advice. */
    <T> T call(String operation, String key, Call<T> call) throws IOException {
        try {
            return call.run(client());
        } catch (IOException | RuntimeException e) {
            throw new IOException(
                    "cannot %s s3://%s/%s: %s%s"
                            .formatted(operation, bucket, key, e.getMessage(), advice(e)),
                    e);
        }
    }

    private static String advice(Exception e) {
        if (e instanceof NoSuchBucketException) return "; create the bucket, or correct the URL";
        if (e.getCause() instanceof SSLHandshakeException) {
            return "; check s3.endpoint and s3.ca-file";
        }
        if (e instanceof S3Exception response) {
            if (hasCode(response, "AuthorizationHeaderMalformed")) return "; check s3.region";
            return switch (response.statusCode()) {
                case 301 -> "; check s3.region";
                case 403 -> "; check the credentials, their permissions and the clock";
                default -> "";
            };
        }
        return "";
    }

    /** The lock is only for creation, so {@link #close} never waits for it. */
    private synchronized S3Client client() throws IOException {
        S3Client current = client.get();
        if (current == null && !closed) {
            current = clients.create();
            client.set(current);
        }
        if (current == null || closed) {
            close();
            throw new IOException("the store is closed");
        }
        return current;
    }

    void close() {
        closed = true;
        S3Client current = client.getAndSet(null);
        if (current != null) current.close();
    }
}
