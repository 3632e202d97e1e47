#!/usr/bin/env bash
# A TLS server on JDK 25 aborts the handshake when the client's SNI name contains an underscore, such as the Docker Compose
# service name stack_etcd1, even if the server never looks at the name.
#
# Go, curl and OpenSSL send such names. The JDK's own client silently omits them, so tests written in Java pass and only other
# clients fail. No SSLParameters setting or SNIMatcher helps: the name is rejected while the extension is parsed.
#
# Workaround: -Djdk.tls.server.disableExtensions=server_name, for the whole JVM. The server then cannot select a certificate by name.
#
# Requires JDK 25 (JAVA_HOME) and openssl. Exits with 0 if the JDK still behaves this way.
set -euo pipefail
bin=${JAVA_HOME:+$JAVA_HOME/bin/}
"${bin}java" -version 2>&1 | grep 'version "25' || { echo "set JAVA_HOME to a JDK 25" >&2; exit 2; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

"${bin}keytool" -genkeypair -keyalg EC -dname CN=server -keystore keys.p12 -storepass password 2>/dev/null
cat >Finding.java <<'JAVA'
import java.net.InetAddress;
import javax.net.ssl.*;

public class Finding {
    public static void main(String[] names) throws Exception {
        var server = SSLServerSocketFactory.getDefault().createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        server.setSoTimeout(60_000);
        for (String name : names) {
            Process client = new ProcessBuilder("openssl", "s_client", "-quiet", "-servername", name,
                    "-connect", "127.0.0.1:" + server.getLocalPort()).start();
            try (SSLSocket socket = (SSLSocket) server.accept()) {
                socket.startHandshake();
                System.out.println(name + ": ok");
            } catch (SSLException e) {
                System.out.println(name + ": " + e.getMessage());
            }
            client.destroy();
        }
    }
}
JAVA
run() { "${bin}java" -Djavax.net.ssl.keyStore=keys.p12 -Djavax.net.ssl.keyStorePassword=password "$@" Finding.java stack-etcd1 stack_etcd1; }

echo "by default:"
run | tee default
echo "without the server_name extension:"
run -Djdk.tls.server.disableExtensions=server_name | tee disabled
grep -qx 'stack-etcd1: ok' default
grep -q '^stack_etcd1: .*Illegal server name' default
grep -qx 'stack_etcd1: ok' disabled
