package io.quorate.api.tls;

import io.quorate.api.tls.CertificateAuthority.Subject;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The PEM files for mutual TLS in the training run of an AOT cache. */
public record TrainingCertificates(
        Path ca, Path serverCertificate, Path serverKey, Path clientCertificate, Path clientKey) {
    /** The server's name. Clients expect a Unix domain socket to have it as its file name. */
    public static final String HOST = "localhost";

    /** Creates a CA and both certificates in a directory. */
    public static TrainingCertificates create(Path directory)
            throws IOException, GeneralSecurityException {
        var files =
                new TrainingCertificates(
                        directory.resolve("ca.pem"),
                        directory.resolve("server.pem"),
                        directory.resolve("server.key"),
                        directory.resolve("client.pem"),
                        directory.resolve("client.key"));
        var authority = CertificateAuthority.create(Instant.now());
        Instant end = authority.notAfter();
        Files.writeString(files.ca, authority.certificatesPem());
        var server = new Subject("server", List.of(HOST));
        authority.issue(server, files.serverCertificate, files.serverKey, end, end);
        var client = new Subject("client", List.of());
        authority.issue(client, files.clientCertificate, files.clientKey, end, end);
        return files;
    }

    /** Returns the settings of a server that requires the client's certificate. */
    public TlsConfig serverConfig() {
        return new TlsConfig(
                Optional.of(serverCertificate),
                Optional.of(serverKey),
                Optional.empty(),
                Optional.empty(),
                Optional.of(ca),
                true,
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                false);
    }
}
