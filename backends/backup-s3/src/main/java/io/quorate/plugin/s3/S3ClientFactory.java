package io.quorate.plugin.s3;

import io.quorate.spi.plugin.Settings;

import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.S3Exception;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Optional;

import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** The validated settings of the plugin, from which it creates clients. Immutable. */
final class S3ClientFactory {
    private static final String PROFILE = "default";
    private static final int MAX_ATTEMPTS = 3;
    private static final int MAX_CONNECTIONS = 16;

    private final Optional<URI> endpoint;
    private final Optional<String> region;
    private final boolean pathStyle;
    private final Optional<Path> credentialsFile;
    private final Optional<TrustManager[]> trustManagers;
    private final Duration timeout;

    /**
     * Reads the settings, and the files that they name.
     *
     * @throws IllegalArgumentException if one is unknown or invalid
     */
    S3ClientFactory(Settings settings, Duration defaultTimeout) {
        endpoint = optional(settings, "endpoint").map(S3ClientFactory::parseEndpoint);
        region = optional(settings, "region");
        pathStyle = settings.getBoolean("path-style", endpoint.isPresent());
        credentialsFile = optional(settings, "credentials-file").map(Path::of);
        Optional<String> caFile = optional(settings, "ca-file");
        timeout =
                settings.getDuration(
                        "timeout", defaultTimeout, Duration.ofMillis(100), Duration.ofHours(1));
        settings.rejectUnknown();
        trustManagers = caFile.map(S3ClientFactory::readCertificates);
        credentialsFile.ifPresent(S3ClientFactory::checkCredentials);
    }

    private static Optional<String> optional(Settings settings, String key) {
        return Optional.of(settings.getString(key, "").strip()).filter(value -> !value.isEmpty());
    }

    private static URI parseEndpoint(String text) {
        // The value may have credentials, so neither the message nor a cause quotes it.
        String problem =
                "s3.endpoint must be an http or https URL without credentials, such as https://s3.example.com:9000";
        if (!text.matches("https?://[^@?#]+")) throw new IllegalArgumentException(problem);
        try {
            URI url = new URI(text);
            if (url.getHost() == null) throw new IllegalArgumentException(problem);
            return url;
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(problem);
        }
    }

    private static void checkCredentials(Path file) {
        String problem = "has no [" + PROFILE + "] section";
        try (InputStream in = Files.newInputStream(file)) {
            ProfileFile profiles =
                    ProfileFile.builder().content(in).type(ProfileFile.Type.CREDENTIALS).build();
            if (profiles.profile(PROFILE).isPresent()) return;
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "cannot read s3.credentials-file: "
                            + e
                            + "; check the path and its permissions",
                    e);
        } catch (RuntimeException e) {
            problem = "is malformed";
        }
        throw new IllegalArgumentException(
                "s3.credentials-file %s %s; it needs the lines [%s], aws_access_key_id=ID and aws_secret_access_key=SECRET, in UTF-8 without a byte order mark"
                        .formatted(file, problem, PROFILE));
    }

    private static TrustManager[] readCertificates(String file) {
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            KeyStore anchors = KeyStore.getInstance(KeyStore.getDefaultType());
            anchors.load(null, null);
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                anchors.setCertificateEntry("ca-" + anchors.size(), certificate);
            }
            if (anchors.size() == 0) throw new IOException("it is empty");
            var factory =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(anchors);
            return factory.getTrustManagers();
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "cannot read s3.ca-file %s: %s; it must contain PEM certificates"
                            .formatted(file, e),
                    e);
        }
    }

    /**
     * Creates a client. May block, because the SDK can ask the instance metadata service for the
     * region.
     */
    S3Client create() {
        // A connection that is silent for its share of the timeout is replaced by another attempt.
        Duration silence = timeout.dividedBy(MAX_ATTEMPTS);
        Apache5HttpClient.Builder http =
                Apache5HttpClient.builder()
                        .maxConnections(MAX_CONNECTIONS)
                        .connectionTimeout(silence)
                        .socketTimeout(silence)
                        .expectContinueEnabled(false);
        trustManagers.ifPresent(managers -> http.tlsTrustManagersProvider(() -> managers));
        var retries =
                AwsRetryStrategy.standardRetryStrategy().toBuilder()
                        .maxAttempts(MAX_ATTEMPTS)
                        .retryOnException(S3ClientFactory::isConflict);
        S3ClientBuilder builder =
                S3Client.builder()
                        .httpClientBuilder(http)
                        .forcePathStyle(pathStyle)
                        // Some servers store the framing of a chunked upload as content. Uploads
                        // have a Content-MD5 header instead of a checksum trailer.
                        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                        .overrideConfiguration(calls ->
                                calls.apiCallTimeout(timeout)
                                        .retryStrategy(retries.build())
                                        .addExecutionInterceptor(new XmlResponseLimit()));
        endpoint.ifPresent(builder::endpointOverride);
        region.or(this::defaultRegion).map(Region::of).ifPresent(builder::region);
        AwsCredentialsProvider source =
                credentialsFile
                        .map(S3ClientFactory::credentials)
                        .orElseGet(() -> DefaultCredentialsProvider.builder().build());
        return builder.credentialsProvider(new BoundedCredentials(source, timeout)).build();
    }

    /** Status 409 means that a write overlapped another one, and not that its condition failed. */
    private static boolean isConflict(Throwable failure) {
        return failure instanceof S3Exception response && response.statusCode() == 409;
    }

    /** Most other services ignore the region, but the SDK needs one to sign requests. */
    private Optional<String> defaultRegion() {
        if (endpoint.isEmpty()) return Optional.empty();
        return SdkSystemSetting.AWS_REGION.getStringValue().or(() -> Optional.of("us-east-1"));
    }

    /** Reads the file for each call, because a replacement can have any date. */
    private static AwsCredentialsProvider credentials(Path file) {
        return ProfileCredentialsProvider.builder()
                .profileFile(() ->
                        ProfileFile.builder()
                                .content(file)
                                .type(ProfileFile.Type.CREDENTIALS)
                                .build())
                .profileName(PROFILE)
                .build();
    }
}
