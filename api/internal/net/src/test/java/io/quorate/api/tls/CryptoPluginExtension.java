package io.quorate.api.tls;

import io.quorate.api.tls.pem.Pem;

import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.stream.Stream;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * Installs the built plugin that {@code -Dcrypto.plugin} names, for the rest of the JVM's life. The
 * JDK's providers stay, so that tests can present what the plugin cannot.
 */
public final class CryptoPluginExtension implements BeforeEachCallback {
    public static final String PLUGIN = System.getProperty("crypto.plugin", "jdk");

    public static KeyManager readKeys(Path certificate, Path key) throws Exception {
        return SingleCertificateKeyManager.of(Pem.certificates(certificate), Pem.privateKey(key));
    }

    /** Returns a context for the end of a connection that is not under test. */
    public static SSLContext jdkContext(KeyManager keys, TrustManager trust) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS", "SunJSSE");
        context.init(new KeyManager[] {keys}, new TrustManager[] {trust}, null);
        return context;
    }

    @Override
    public void beforeEach(ExtensionContext context) throws Exception {
        if (PLUGIN.equals("jdk") || !TlsProvider.isJdk(TlsProvider.current())) return;
        Path base = Path.of("../../..");
        List<URL> classPath = new ArrayList<>();
        for (String module : List.of("spi/plugin", "spi/extension")) {
            classPath.add(base.resolve(module, "target/classes").toUri().toURL());
        }
        try (Stream<Path> jars =
                Files.list(base.resolve("distribution/plugins", PLUGIN, "target/plugin", PLUGIN))) {
            for (Path jar : jars.toList()) classPath.add(jar.toUri().toURL());
        }
        // The platform class loader would delegate to the ordinary Bouncy Castle on the module
        // path.
        var loader = new URLClassLoader(classPath.toArray(URL[]::new), null);
        Class<?> spi = loader.loadClass("io.quorate.spi.crypto.CryptoProvider");
        getClass().getModule().addUses(spi);
        Object plugin = ServiceLoader.load(spi, loader).findFirst().orElseThrow();
        for (Object provider :
                ((List<?>) spi.getMethod("createProviders").invoke(plugin)).reversed()) {
            Security.insertProviderAt((Provider) provider, 1);
        }
        SSLContext.setDefault(SSLContext.getInstance("Default"));
    }
}
