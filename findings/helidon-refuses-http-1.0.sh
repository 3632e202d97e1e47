#!/usr/bin/env bash
# Helidon WebServer 4.5.0 responds to HTTP/1.0 requests with "505 HTTP Version Not Supported", and this is not
# configurable.
#
# HAProxy's `option httpchk` uses HTTP/1.0 by default, as do ApacheBench (`ab`) and older probes. Such a health check
# reports a Helidon service as permanently DOWN, while curl shows it as healthy. RFC 9110 (6.2) allows a server to
# reject a major version, but 1.0 has the same major version as 1.1, which Helidon supports.
#
# Workaround: `http-check send ver HTTP/1.1 hdr Host x` in HAProxy, and `wrk` or `hey` instead of `ab`.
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
    <dependency><groupId>io.helidon.webserver</groupId><artifactId>helidon-webserver</artifactId><version>4.5.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import io.helidon.webserver.WebServer;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

class Finding {
    public static void main(String[] args) throws Exception {
        WebServer server =
                WebServer.builder()
                        .address(InetAddress.getLoopbackAddress())
                        .port(0)
                        .routing(routing -> routing.get("/health", (request, response) -> response.send("well")))
                        .build()
                        .start();
        for (String version : new String[] {"HTTP/1.1", "HTTP/1.0"}) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
                String request = "GET /health " + version + "\r\nHost: localhost\r\nConnection: close\r\n\r\n";
                socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
                var answer = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
                System.out.println(version + " -> " + answer.readLine());
            }
        }
        server.stop();
    }
}
JAVA
java -cp 'lib/*' Finding.java 2>log.txt >out.txt || { cat log.txt; exit 1; }
cat out.txt

# Observed:
#   HTTP/1.1 -> HTTP/1.1 200 OK
#   HTTP/1.0 -> HTTP/1.1 505 HTTP Version Not Supported
grep -q '^HTTP/1.1 -> HTTP/1.1 200 ' out.txt
grep -q '^HTTP/1.0 -> HTTP/1.1 505 ' out.txt
