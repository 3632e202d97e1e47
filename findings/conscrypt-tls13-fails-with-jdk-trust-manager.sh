#!/usr/bin/env bash
# A Conscrypt 2.9.0 client with the JDK's trust manager rejects a valid server in TLS 1.3, and accepts it in TLS 1.2.
# Conscrypt names the key exchange "GENERIC", which the JDK does not know. A directly trusted certificate hides this.
#
# Workaround: wrap the trust manager, and pass "UNKNOWN" instead, as the JDK's own client does.
#
# Requires JDK 21 or newer and Maven. Exits with 0 if Conscrypt still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
mvn -q -B dependency:copy -Dartifact=org.conscrypt:conscrypt-openjdk-uber:2.9.0 -DoutputDirectory=lib
keytool -genkeypair -keyalg EC -groupname secp256r1 -dname CN=localhost -keystore keys.p12 -storepass secret 2>/dev/null
tool() { keytool -storepass secret -noprompt -keystore "$@" 2>/dev/null; }
tool ca.p12 -genkeypair -keyalg EC -dname CN=ca -ext bc:c
tool keys.p12 -certreq | tool ca.p12 -gencert -rfc >chain.pem
tool ca.p12 -exportcert -rfc >>chain.pem
tool keys.p12 -importcert -file chain.pem

cat >Finding.java <<'JAVA'
import java.io.*;
import java.net.InetAddress;
import java.security.*;
import javax.net.ssl.*;

public class Finding {
    static SSLContext context(Provider provider) throws Exception {
        char[] password = "secret".toCharArray();
        var store = KeyStore.getInstance(new File("keys.p12"), password);
        var keys = KeyManagerFactory.getInstance("PKIX", provider);
        keys.init(store, password);
        var trust = TrustManagerFactory.getInstance("PKIX", "SunJSSE");
        trust.init(KeyStore.getInstance(new File("ca.p12"), password));
        var context = SSLContext.getInstance("TLS", provider);
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    public static void main(String[] args) throws Exception {
        Provider jdk = Security.getProvider("SunJSSE");
        SSLContext server = context(jdk), client = context(org.conscrypt.Conscrypt.newProvider());
        var listener = server.getServerSocketFactory().createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Thread.ofPlatform().daemon().start(() -> {
            try (var socket = listener.accept()) {
                socket.getOutputStream().write("ok".getBytes());
            } catch (IOException | RuntimeException e) {
                // The client reports it.
            }
        });
        try (var socket = (SSLSocket) client.getSocketFactory().createSocket("localhost", listener.getLocalPort())) {
            socket.setEnabledProtocols(args);
            System.out.println(new String(socket.getInputStream().readAllBytes()));
        } catch (IOException e) {
            System.out.println(e.getMessage());
        }
    }
}
JAVA
run() { java --enable-native-access=ALL-UNNAMED -cp 'lib/*' Finding.java "$1"; }
old=$(run TLSv1.2) new=$(run TLSv1.3)
echo "TLS 1.2: $old; TLS 1.3: $new"

# Observed: "TLS 1.2: ok; TLS 1.3: Unknown authType: GENERIC".
[[ $old == ok && $new == "Unknown authType: GENERIC" ]]
