package io.quorate.api.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Platform;
import io.quorate.api.common.Product;
import io.quorate.api.common.TextFiles;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A directory with all that a client needs to reach a cluster: its certificate, the CA and the
 * endpoints.
 */
public record CredentialsDirectory(Path path) {
    /** Where the administrator's credentials are on a host that runs the service. */
    public static final CredentialsDirectory OF_SERVICE =
            new CredentialsDirectory(Product.CURRENT.configDirectory().resolve("admin"));

    private static final int MAX_ENDPOINTS_BYTES = 64 << 10;

    /** Returns where a user's default credentials are, unless the home directory is unknown. */
    public static Optional<CredentialsDirectory> ofUser(String home) {
        return home.startsWith("/")
                ? Optional.of(
                        new CredentialsDirectory(
                                Path.of(home, ".config", Product.CURRENT.client(), "credentials")))
                : Optional.empty();
    }

    public Path caFile() {
        return path.resolve("ca.pem");
    }

    /** Returns the key of the CA, which only the administrator's directory has. */
    public Path caKeyFile() {
        return path.resolve("ca.key");
    }

    public Path certificateFile() {
        return path.resolve("client.pem");
    }

    public Path keyFile() {
        return path.resolve("client.key");
    }

    public Path endpointsFile() {
        return path.resolve("endpoints");
    }

    /**
     * Reads the endpoints, which commas or white space separate.
     *
     * @throws IOException if the file is unreadable or has none
     */
    public List<String> readEndpoints() throws IOException {
        String text = TextFiles.read(endpointsFile(), MAX_ENDPOINTS_BYTES);
        List<String> endpoints =
                Stream.of(text.split("[,\\s]+")).filter(each -> !each.isEmpty()).toList();
        if (endpoints.isEmpty()) throw new IOException(endpointsFile() + " lists no endpoint");
        return endpoints;
    }

    /**
     * Creates or updates the directory, for its owner only. An existing key is kept.
     *
     * @param notAfter when the certificate expires, unless it is already valid for a day less
     */
    public void write(
            CertificateAuthority authority, String user, List<String> endpoints, Instant notAfter)
            throws IOException, GeneralSecurityException {
        DurableFiles.createDirectories(path, Platform.ownerOnlyDirectory());
        writePublic(caFile(), authority.certificatesPem());
        authority.issue(
                new CertificateAuthority.Subject(user, List.of()),
                certificateFile(),
                keyFile(),
                notAfter.minus(Duration.ofDays(1)),
                notAfter);
        writeEndpoints(endpoints);
    }

    /** Replaces the endpoints. */
    public void writeEndpoints(List<String> endpoints) throws IOException {
        writePublic(endpointsFile(), String.join(",", endpoints) + "\n");
    }

    private static void writePublic(Path file, String text) throws IOException {
        DurableFiles.write(file, text.getBytes(UTF_8), Platform.mode("rw-r--r--"));
    }
}
