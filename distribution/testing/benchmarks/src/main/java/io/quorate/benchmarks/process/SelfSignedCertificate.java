package io.quorate.benchmarks.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The PEM files of an RSA-2048 certificate for 127.0.0.1 that all members and clients share. */
public record SelfSignedCertificate(Path certificate, Path key) {
    /** Generates the files in a directory, with the {@code openssl} command. */
    public static SelfSignedCertificate generate(Path directory) throws IOException {
        Path certificate = directory.resolve("cert.pem");
        Path key = directory.resolve("key.pem");
        List<String> command = new ArrayList<>(List.of("openssl", "req", "-x509", "-nodes"));
        command.addAll(List.of("-newkey", "rsa:2048", "-subj", "/CN=benchmark"));
        command.addAll(List.of("-addext", "subjectAltName=IP:127.0.0.1"));
        command.addAll(List.of("-keyout", key.toString(), "-out", certificate.toString()));
        Commands.run(command);
        return new SelfSignedCertificate(certificate, key);
    }

    /**
     * Returns the flags that make a member require mutual TLS.
     *
     * @param prefixes {@code --} for clients, and {@code --peer-} for peers
     */
    List<String> serverFlags(String... prefixes) {
        List<String> flags = new ArrayList<>();
        for (String prefix : prefixes) {
            flags.add(prefix + "cert-file=" + certificate);
            flags.add(prefix + "key-file=" + key);
            flags.add(prefix + "trusted-ca-file=" + certificate);
            flags.add(prefix + "client-cert-auth");
        }
        return flags;
    }
}
