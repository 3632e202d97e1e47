package io.quorate.etcdctl;

import io.quorate.api.tls.SelfSignedCertificates;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;

/**
 * Creates the certificate of the AOT training run in a child JVM. The training run must have the
 * module path of etcdctl, which omits Bouncy Castle to start faster.
 */
public final class WarmupCertificate {
    private WarmupCertificate() {}

    /** Writes a certificate and its key to the directory given as the only argument. */
    public static void main(String[] args) throws IOException, GeneralSecurityException {
        SelfSignedCertificates.loadOrGenerate(Path.of(args[0]), List.of("127.0.0.1"), 1);
    }

    static SelfSignedCertificates.CertificateFiles create(Path directory) throws IOException {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Path firstJar = Path.of(System.getProperty("jdk.module.path").split(File.pathSeparator)[0]);
        Process child =
                new ProcessBuilder(
                                java.toString(),
                                "--module-path=" + firstJar.getParent(),
                                "--add-modules=org.bouncycastle.pkix",
                                "--module=io.quorate.etcdctl/" + WarmupCertificate.class.getName(),
                                directory.toString())
                        .inheritIO()
                        .start();
        int status = child.onExit().join().exitValue();
        if (status != 0) throw new IOException("certificate generation exited with " + status);
        return new SelfSignedCertificates.CertificateFiles(
                directory.resolve("cert.pem"), directory.resolve("key.pem"));
    }
}
