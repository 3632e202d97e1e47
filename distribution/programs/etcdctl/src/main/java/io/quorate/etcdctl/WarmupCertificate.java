package io.quorate.etcdctl;

import io.quorate.api.tls.SelfSignedCertificates;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;

/**
 * Creates the certificate for the AOT training run in a child JVM. Certificate generation needs
 * Bouncy Castle, but the training run must use etcdctl's module path, which omits Bouncy Castle to
 * start faster.
 */
public final class WarmupCertificate {
    private WarmupCertificate() {}

    /** Writes a certificate and its key to the directory given as the only argument. */
    public static void main(String[] args) throws IOException, GeneralSecurityException {
        SelfSignedCertificates.loadOrGenerate(Path.of(args[0]), List.of("127.0.0.1"), 1);
    }

    static SelfSignedCertificates.CertificateFiles create(Path directory) throws IOException {
        Path javaExecutable = Path.of(System.getProperty("java.home"), "bin", "java");
        Path firstJar = Path.of(System.getProperty("jdk.module.path").split(File.pathSeparator)[0]);
        Process child =
                new ProcessBuilder(
                                javaExecutable.toString(),
                                "--module-path=" + firstJar.getParent(),
                                "--add-modules=org.bouncycastle.pkix",
                                "--module=io.quorate.etcdctl/" + WarmupCertificate.class.getName(),
                                directory.toString())
                        .inheritIO()
                        .start();
        int exitCode = child.onExit().join().exitValue();
        if (exitCode != 0) throw new IOException("certificate generation exited with " + exitCode);
        return new SelfSignedCertificates.CertificateFiles(
                directory.resolve("cert.pem"), directory.resolve("key.pem"));
    }
}
