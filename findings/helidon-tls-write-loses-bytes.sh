#!/usr/bin/env bash
# Helidon 4.5.0's TlsNioSocket, which WebServer uses for TLS by default, silently discards application data when a write
# coincides with a handshake message: the handshake code clears the buffer that holds the bytes not yet encrypted.
#
# 1. A write before the first read starts the handshake, and its bytes are lost. WebServer does not read first on a listener
#    with a single ServerConnectionSelector, so a protocol in which the server sends first loses its first message. With HTTP/2
#    the client misses SETTINGS and WINDOW_UPDATE, and stalls after 64 KiB.
# 2. A large write during which the JDK updates its TLS 1.3 keys loses a few hundred bytes from its middle. By default that
#    happens once per 128 GiB on a connection; this script lowers the limit.
#
# Workaround: read before the first write; and for key updates, an SSLEngine wrapper that does not report NEED_WRAP while
# application data remains.
#
# Requires JDK 21 or newer and Maven. Exits with 0 if Helidon still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.helidon.common</groupId><artifactId>helidon-common-socket</artifactId><version>4.5.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
keytool -genkeypair -keyalg EC -dname CN=localhost -keystore keys.p12 -storepass secret 2>/dev/null
echo 'jdk.tls.keyLimits=AES/GCM/NoPadding KeyUpdate 2^17' >limits.security

cat >Finding.java <<'JAVA'
import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.TlsNioSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;

class Finding {
    public static void main(String[] args) throws Exception {
        System.out.println("read first, 100 bytes: " + transfer(true, 100));
        System.out.println("write first, 100 bytes: " + transfer(false, 100));
        System.out.println("read first, 1000000 bytes: " + transfer(true, 1_000_000));
    }

    static int transfer(boolean readFirst, int bytes) throws Exception {
        SSLContext tls = SSLContext.getDefault();
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (var server = ServerSocketChannel.open().bind(new InetSocketAddress(loopback, 0))) {
            var client = new FutureTask<>(() -> {
                try (Socket socket = tls.getSocketFactory().createSocket(loopback, server.socket().getLocalPort())) {
                    socket.getOutputStream().write(1);
                    return socket.getInputStream().readAllBytes().length;
                }
            });
            new Thread(client).start();
            var channel = server.accept();
            var engine = tls.createSSLEngine();
            var socket = TlsNioSocket.server(channel, engine, "client", "server");
            if (readFirst) socket.get();
            socket.write(BufferData.create(new byte[bytes]));
            if (!readFirst) socket.get();
            channel.shutdownOutput();
            int received = client.get();
            channel.close();
            return received;
        }
    }
}
JAVA
run() {
    java -Djavax.net.ssl.keyStore=keys.p12 -Djavax.net.ssl.keyStorePassword=secret \
        -Djavax.net.ssl.trustStore=keys.p12 -Djavax.net.ssl.trustStorePassword=secret "$@" -cp 'lib/*' Finding.java
}
run | tee default.txt
echo "with a key update every 128 KiB:"
run -Djava.security.properties=limits.security | tee limited.txt

grep -qx 'read first, 100 bytes: 100' default.txt
grep -qx 'write first, 100 bytes: 0' default.txt
grep -qx 'read first, 1000000 bytes: 1000000' default.txt
grep -qx 'read first, 1000000 bytes: 99[0-9]*' limited.txt
