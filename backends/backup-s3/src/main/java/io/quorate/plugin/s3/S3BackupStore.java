package io.quorate.plugin.s3;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.Listing;
import io.quorate.spi.backup.ObjectNames;

import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.Md5Utils;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Stores each object under one key, with one request. Thread-safe.
 *
 * <p>Uses only PutObject, GetObject, ListObjectsV2 and DeleteObject, without conditions, and does
 * not depend on the order of listings. Compatible services differ in all the rest.
 */
final class S3BackupStore implements BackupStore {
    private final S3Location location;
    private final String bucket;
    private final String prefix;
    private final long maxChildren;

    /**
     * Creates a store, which closes the location.
     *
     * @param maxChildren the limit on the entries of a listing
     */
    S3BackupStore(S3Location location, long maxChildren) {
        this.location = location;
        this.bucket = location.bucket();
        this.prefix = location.prefix();
        this.maxChildren = maxChildren;
    }

    @Override
    public void put(String name, byte[] content) throws IOException {
        String key = key(name);
        if (content.length > MAX_OBJECT_BYTES) {
            throw new IllegalArgumentException(
                    name + " is too large: " + content.length + " bytes");
        }
        RequestBody body =
                RequestBody.fromContentProvider(
                        ContentStreamProvider.fromByteArrayUnsafe(content),
                        content.length,
                        "application/octet-stream");
        String md5 = Md5Utils.md5AsBase64(content);
        location.call(
                "write",
                key,
                s3 -> {
                    String etag =
                            s3.putObject(put -> put.bucket(bucket).key(key).contentMD5(md5), body)
                                    .eTag();
                    // The SDK ignores the body of a 200, which can be an error or a proxy's page.
                    if (etag == null) {
                        throw new IOException(
                                "the response has no ETag, so the object may not be stored; check s3.endpoint and any proxy");
                    }
                    return etag;
                });
    }

    @Override
    public Optional<byte[]> get(String name) throws IOException {
        String key = key(name);
        return location.call(
                "read",
                key,
                s3 -> {
                    try {
                        return Optional.of(
                                s3.getObject(
                                        get -> get.bucket(bucket).key(key), S3BackupStore::read));
                    } catch (S3Exception e) {
                        if (S3Location.isMissingKey(e)) return Optional.empty();
                        throw e;
                    }
                });
    }

    /** Reads a body within the call, so that the SDK's timeout and retries cover it. */
    private static byte[] read(GetObjectResponse response, AbortableInputStream body) {
        Long length = response.contentLength();
        try {
            if (length == null) {
                byte[] content = body.readNBytes(MAX_OBJECT_BYTES + 1);
                if (content.length <= MAX_OBJECT_BYTES) return content;
            } else if (length >= 0 && length <= MAX_OBJECT_BYTES) {
                byte[] content = new byte[length.intValue()];
                new DataInputStream(body).readFully(content);
                return content;
            }
        } catch (IOException e) {
            // The SDK does not retry an IOException from here.
            throw RetryableException.create("the download failed: " + e, e);
        }
        // Closing the stream would download the rest.
        body.abort();
        throw NonRetryableException.create("it is too large for a backup object");
    }

    @Override
    public Listing list(String directory) throws IOException {
        String start = directory.isEmpty() ? prefix : key(directory) + "/";
        return location.call("list", start, s3 -> list(s3, start));
    }

    private Listing list(S3Client s3, String start) throws IOException {
        List<Listing.Entry> objects = new ArrayList<>();
        List<String> directories = new ArrayList<>();
        Set<String> tokens = new HashSet<>();
        var request =
                ListObjectsV2Request.builder()
                        .bucket(bucket)
                        .prefix(start)
                        .delimiter("/")
                        .maxKeys(XmlResponseLimit.MAX_PAGE_KEYS);
        long children = 0;
        while (true) {
            ListObjectsV2Response page = s3.listObjectsV2(request.build());
            // An empty page counts too, so that every listing ends.
            children += Math.max(1, page.contents().size() + page.commonPrefixes().size());
            if (children > maxChildren) {
                throw new IOException(
                        "it has more than %d entries, which need too much memory to list; use a dedicated location for backups, or raise the memory limit"
                                .formatted(maxChildren));
            }
            for (S3Object object : page.contents()) {
                child(start, object.key())
                        .ifPresent(name -> objects.add(new Listing.Entry(name, object.size())));
            }
            for (CommonPrefix common : page.commonPrefixes()) {
                child(start, common.prefix().replaceFirst("/$", "")).ifPresent(directories::add);
            }
            // The SDK parses any XML, or an empty body, as an empty listing.
            if (page.isTruncated() == null) throw new IOException("the response is not a listing");
            if (!page.isTruncated()) return new Listing(objects, directories);
            String token = page.nextContinuationToken();
            if (token == null || !tokens.add(token)) {
                throw new IOException(
                        "the server truncated the listing without a new continuation token");
            }
            request.continuationToken(token);
        }
    }

    /** Returns the part of a key after a directory's prefix, if it is one valid segment. */
    private static Optional<String> child(String start, String key) {
        if (!key.startsWith(start)) return Optional.empty();
        return Optional.of(key.substring(start.length())).filter(ObjectNames::isSegment);
    }

    @Override
    public void delete(String name) throws IOException {
        String key = key(name);
        location.call(
                "delete",
                key,
                s3 -> {
                    try {
                        s3.deleteObject(delete -> delete.bucket(bucket).key(key));
                    } catch (S3Exception e) {
                        if (!S3Location.isMissingKey(e)) throw e;
                    }
                    return key;
                });
    }

    private String key(String name) {
        return prefix + ObjectNames.requireValid(name);
    }

    @Override
    public void close() {
        location.close();
    }
}
