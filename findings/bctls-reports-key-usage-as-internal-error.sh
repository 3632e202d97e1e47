#!/usr/bin/env bash
# Bouncy Castle's FIPS TLS provider 2.1.25 rejects a trusted certificate whose key usage lacks digitalSignature. Its only
# explanation is "internal_error(80)", without a cause, so the failure looks like a defect of the provider.
#
# Workaround: check the key usage in the trust manager, which runs first.
#
# Requires JDK 21 or newer and Maven. Exits with 0 if the provider still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
for artifact in bc-fips:2.1.3 bctls-fips:2.1.25 bcutil-fips:2.1.8; do
  mvn -q -B dependency:copy -Dartifact=org.bouncycastle:$artifact -DoutputDirectory=lib
done

cat >Finding.java <<'JAVA'
import java.io.*;
import java.net.InetAddress;
import java.security.*;
import javax.net.ssl.*;
import org.bouncycastle.jcajce.provider.BouncyCastleFipsProvider;
import org.bouncycastle.jsse.provider.BouncyCastleJsseProvider;

public class Finding {
    public static void main(String[] args) throws Exception {
        char[] password = "secret".toCharArray();
        var store = KeyStore.getInstance(new File(args[0]), password);
        var keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, password);
        var trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        var server = SSLContext.getInstance("TLS");
        server.init(keys.getKeyManagers(), null, null);
        var client = SSLContext.getInstance("TLS", new BouncyCastleJsseProvider(true, new BouncyCastleFipsProvider()));
        client.init(null, trust.getTrustManagers(), new SecureRandom());

        var listener = server.getServerSocketFactory().createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Thread.ofPlatform().daemon().start(() -> {
            try (var socket = listener.accept()) {
                socket.getOutputStream().write("ok".getBytes());
            } catch (IOException e) {
                // The client reports it.
            }
        });
        try (var socket = client.getSocketFactory().createSocket("localhost", listener.getLocalPort())) {
            System.out.println(new String(socket.getInputStream().readNBytes(2)));
        } catch (IOException e) {
            System.out.println(e.getMessage() + ", cause " + e.getCause());
        }
    }
}
JAVA
run() {
  keytool -genkeypair -keyalg RSA -dname CN=localhost -ext "ku=$1" -keystore "$1.p12" -storepass secret 2>/dev/null
  java -cp 'lib/*' Finding.java "$1.p12" 2>/dev/null
}
signing=$(run digitalSignature) other=$(run keyEncipherment)
echo "digitalSignature: $signing; keyEncipherment: $other"

# Observed: "digitalSignature: ok; keyEncipherment: internal_error(80), cause null".
[[ $signing == ok && $other == "internal_error(80), cause null" ]]
