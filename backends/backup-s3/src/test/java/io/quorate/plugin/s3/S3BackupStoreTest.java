package io.quorate.plugin.s3;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.plugin.Settings;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.core.exception.SdkClientException;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;

/** Tests the settings, and the reaction to responses that a correct server does not send. */
class S3BackupStoreTest extends ScriptedServerFixture {
    private static final String TRUNCATED = "<ListBucketResult><IsTruncated>true</IsTruncated>";

    private BackupStore open(String url) {
        return new S3BackupStoreProvider().open(URI.create(url), new Settings("s3", settings));
    }

    private BackupStore open() {
        return open("s3://bucket/prefix");
    }

    @Test
    void uploadIsNotChunkedAndHasDigest() throws IOException {
        serve(response(200, "").replace("Connection", "ETag: \"1\"\r\nConnection"));
        try (BackupStore store = open()) {
            store.put("a/b", "abc".getBytes(UTF_8));
        }
        String request = requests.getFirst();
        assertTrue(request.startsWith("PUT /bucket/prefix/a/b "), request);
        assertTrue(request.contains("Content-MD5: kAFQmDzST7DWlj99KOF/cg==\n"), request);
        assertTrue(request.contains("Content-Length: 3\n"), request);
        assertFalse(request.toLowerCase(Locale.ROOT).contains("chunked"), request);
    }

    @Test
    void changedCredentialsFileIsReadAgain() throws IOException {
        serve(response(200, ""));
        Path file = directory.resolve("credentials");
        try (BackupStore store = open()) {
            store.delete("object");
            Files.writeString(
                    file, Files.readString(file).replace(SeaweedFs.ACCESS_KEY, "rotated"));
            Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
            Wait.until(() -> {
                store.delete("object");
                return requests.getLast().contains("Credential=rotated/");
            });
        }
    }

    @Test
    void serverErrorIsRetriedTwice() throws IOException {
        serve(response(500, ""));
        try (BackupStore store = open()) {
            assertThrows(IOException.class, () -> store.delete("object"));
        }
        assertEquals(3, requests.size());
    }

    @Test
    void slowDownIsRetried() throws IOException {
        serve(response(503, "<Error><Code>SlowDown</Code></Error>"), response(200, "abc"));
        try (BackupStore store = open()) {
            assertArrayEquals("abc".getBytes(UTF_8), store.get("object").orElseThrow());
        }
    }

    @Test
    void errorInTheBodyOfASuccessFailsAWriteAndAListing() throws IOException {
        serve(response(200, "<Error><Code>InternalError</Code></Error>"));
        try (BackupStore store = open()) {
            assertThrows(IOException.class, () -> store.put("object", new byte[1]));
            assertThrows(IOException.class, () -> store.list(""));
        }
        assertTrue(requests.getLast().contains("max-keys=1000"), requests::toString);
    }

    @Test
    void redirectToAnotherRegionNamesTheSetting() throws IOException {
        serve(response(301, "<Error><Code>PermanentRedirect</Code></Error>"));
        try (BackupStore store = open()) {
            Exception e = assertThrows(IOException.class, () -> store.get("object"));
            assertTrue(e.getMessage().endsWith("check s3.region"), e::toString);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3600, -1})
    void silentRenewalLeavesOnlyValidCredentialsInUse(int secondsLeft) {
        var first =
                AwsSessionCredentials.builder()
                        .accessKeyId("id")
                        .secretAccessKey("secret")
                        .sessionToken("token")
                        .expirationTime(Instant.now().plusSeconds(secondsLeft))
                        .build();
        var answers = new Semaphore(1);
        try (var credentials =
                new BoundedCredentials(
                        () -> {
                            answers.acquireUninterruptibly();
                            return first;
                        },
                        Duration.ofSeconds(3))) {
            assertEquals(first, credentials.resolveCredentials());

            if (secondsLeft > 0) assertEquals(first, credentials.resolveCredentials());
            else assertThrows(SdkClientException.class, credentials::resolveCredentials);
        } finally {
            answers.release();
        }
    }

    @Test
    void truncatedDownloadIsRetried() throws IOException {
        serve(response(200, 3, "a"), response(200, "abc"));
        try (BackupStore store = open()) {
            assertArrayEquals("abc".getBytes(UTF_8), store.get("object").orElseThrow());
        }
    }

    @Test
    void oversizedObjectIsNotDownloaded() throws IOException {
        serve(response(200, BackupStore.MAX_OBJECT_BYTES + 1L, ""));
        try (BackupStore store = open()) {
            Exception e = assertThrows(IOException.class, () -> store.get("object"));
            assertTrue(e.getMessage().contains("too large"), e::toString);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "<Error><Code>NoSuchBucket</Code></Error>"})
    void otherNotFoundResponseIsNotAMissingObject(String body) throws IOException {
        serve(response(404, body));
        try (BackupStore store = open()) {
            assertThrows(IOException.class, () -> store.get("object"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "<html><body>Welcome</body></html>",
                TRUNCATED + "</ListBucketResult>",
                TRUNCATED + "<NextContinuationToken>same</NextContinuationToken></ListBucketResult>"
            })
    void incompleteListingFails(String body) throws IOException {
        serve(response(200, body));
        try (BackupStore store = open()) {
            assertThrows(IOException.class, () -> store.list(""));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "<Contents><Key>a</Key><Size>1</Size></Contents>"})
    void listingWithTooManyEntriesFails(String entries) {
        String page =
                TRUNCATED
                        + "%s<NextContinuationToken>%d</NextContinuationToken></ListBucketResult>";
        serve(
                response(200, page.formatted(entries, 1)),
                response(200, page.formatted(entries, 2)),
                response(200, page.formatted(entries, 3)));
        var location =
                new S3Location(
                        "backup",
                        URI.create("s3://bucket"),
                        new Settings("s3", settings),
                        Duration.ofSeconds(30));
        try (var store = new S3BackupStore(location, 2)) {
            Exception e = assertThrows(IOException.class, () -> store.list(""));
            assertTrue(e.getMessage().contains("more than 2 entries"), e::toString);
        }
    }

    @Test
    void oversizedXmlIsNotParsed() throws IOException {
        String listing = "<ListBucketResult><IsTruncated>false</IsTruncated>%s</ListBucketResult>";
        String spaces = " ".repeat(XmlResponseLimit.MAX_BYTES);
        serve(
                response(200, spaces + "x"),
                response(404, "<Error><Code>NoSuchKey</Code>" + spaces + "</Error>"),
                response(200, listing.formatted("<a/>".repeat(XmlResponseLimit.MAX_TAGS))));
        try (BackupStore store = open()) {
            assertEquals(spaces.length() + 1, store.get("object").orElseThrow().length);
            assertThrows(IOException.class, () -> store.get("object"));
            assertThrows(IOException.class, () -> store.list(""));
        }
    }

    @Test
    void signatureForAnotherRegionIsExplained() throws IOException {
        serve(response(400, "<Error><Code>AuthorizationHeaderMalformed</Code></Error>"));
        try (BackupStore store = open()) {
            String message = assertThrows(IOException.class, () -> store.list("")).getMessage();
            assertTrue(message.endsWith("check s3.region"), message);
        }
    }

    @Test
    void closeAbortsCallInProgress() throws Exception {
        settings.put("timeout", "1h");
        BackupStore store = open();
        var call = new FutureTask<>(() -> store.get("object"));
        Thread.ofPlatform().daemon().start(call);
        try (Socket socket = listener.accept()) {
            assertEquals('G', socket.getInputStream().read());
            store.close();
            Exception e = assertThrows(ExecutionException.class, call::get);
            assertTrue(e.getCause() instanceof IOException, e::toString);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "endpoint, https://id:hunter2@host, without credentials",
        "endpoint, host:9000, an http or https URL",
        "credentials-file, /no/such/file, cannot read s3.credentials-file",
        "ca-file, /no/such/file, cannot read s3.ca-file",
        "ca-file, /dev/null, must contain PEM certificates"
    })
    void invalidSettingIsRejected(String key, String value, String expected) {
        settings.put(key, value);
        assertRejected(expected, "s3://bucket");
    }

    @ParameterizedTest
    @ValueSource(strings = {"hunter2", "[other]\naws_secret_access_key=hunter2"})
    void invalidCredentialsFileIsRejected(String content) throws IOException {
        Files.writeString(directory.resolve("credentials"), content);
        assertRejected("it needs the lines [default]", "s3://bucket");
    }

    @Test
    void invalidUrlIsRejected() {
        assertRejected("s3.endpoint", "s3://host:9000/bucket");
        assertRejected("bucket name", "s3:///prefix");
        assertRejected(". or ..", "s3://bucket/a/../b");
    }

    private void assertRejected(String expected, String url) {
        String message = assertThrows(IllegalArgumentException.class, () -> open(url)).getMessage();
        assertTrue(message.contains(expected) && !message.contains("hunter2"), message);
    }
}
