package io.quorate.plugin.s3;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.spi.witness.WitnessRecords;
import io.quorate.spi.witness.WitnessStore;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.Md5Utils;

import java.io.IOException;
import java.util.Optional;

/**
 * Stores each record as an object, whose ETag is its version. Thread-safe.
 *
 * <p>Writes with {@code If-Match} or {@code If-None-Match: *} (RFC 9110, section 13.1). Only the
 * server compares versions: a comparison here would hide a server that ignores the conditions.
 */
final class S3WitnessStore implements WitnessStore {
    private final S3Location location;

    S3WitnessStore(S3Location location) {
        this.location = location;
    }

    @Override
    public Optional<Versioned> read(String name) throws IOException {
        String key = key(name);
        var get = GetObjectRequest.builder().bucket(location.bucket()).key(key).build();
        return location.call(
                "read",
                key,
                s3 -> {
                    try {
                        return Optional.of(s3.getObject(get, S3WitnessStore::parse));
                    } catch (S3Exception e) {
                        if (S3Location.isMissingKey(e)) return Optional.empty();
                        throw e;
                    }
                });
    }

    /** Reads a body within the call, so that the SDK's timeout and retries cover it. */
    private static Versioned parse(GetObjectResponse response, AbortableInputStream body) {
        String value;
        try {
            value = new String(body.readNBytes(MAX_VALUE_LENGTH + 1), US_ASCII);
        } catch (IOException e) {
            // The SDK does not retry an IOException from here.
            throw RetryableException.create("the download failed: " + e, e);
        }
        if (WitnessRecords.isValue(value)) return new Versioned(value, version(response.eTag()));
        // Closing the stream would download the rest.
        body.abort();
        throw NonRetryableException.create("it is not a witness record; check --witness-url");
    }

    @Override
    public Optional<String> compareAndSet(
            String name, @Nullable String expectedVersion, String value) throws IOException {
        String key = key(name);
        byte[] content = WitnessRecords.requireValidValue(value).getBytes(US_ASCII);
        // MinIO ignores If-Match if the object does not exist (writeFailsIfRecordIsMissing).
        if (expectedVersion != null && read(name).isEmpty()) return Optional.empty();
        PutObjectRequest put =
                PutObjectRequest.builder()
                        .bucket(location.bucket())
                        .key(key)
                        .contentMD5(Md5Utils.md5AsBase64(content))
                        .ifMatch(expectedVersion)
                        .ifNoneMatch(expectedVersion == null ? "*" : null)
                        // After status 412, MinIO drops the connection, which would fail a later
                        // call.
                        .overrideConfiguration(call -> call.putHeader("Connection", "close"))
                        .build();
        return location.call(
                "write",
                key,
                s3 -> {
                    try {
                        return Optional.of(
                                version(s3.putObject(put, RequestBody.fromBytes(content)).eTag()));
                    } catch (S3Exception e) {
                        // Amazon S3 answers If-Match with 404 if the object does not exist.
                        boolean missing = expectedVersion != null && S3Location.isMissingKey(e);
                        if (missing || e.statusCode() == 412) return Optional.empty();
                        throw e;
                    }
                });
    }

    /** A weak ETag, which a proxy may substitute, never satisfies {@code If-Match}. */
    private static String version(@Nullable String etag) {
        if (etag != null && !etag.isBlank() && !etag.startsWith("W/")) return etag;
        throw NonRetryableException.create(
                "the response has no strong ETag; check s3.endpoint and any proxy");
    }

    private String key(String name) {
        return location.prefix() + WitnessRecords.requireValidName(name);
    }

    @Override
    public void close() {
        location.close();
    }
}
