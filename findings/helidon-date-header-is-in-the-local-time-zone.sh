#!/usr/bin/env bash
# Helidon WebServer 4.5.0 writes the Date header in the JVM's default time zone, such as "13:00:00 +0900". HTTP requires
# GMT (RFC 9110, section 5.6.7).
#
# This affects hosts whose time zone is not UTC. A strict client or cache rejects or ignores the header.
#
# Workaround: run the JVM with -Duser.timezone=UTC, or set the Date header in each response.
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
import java.net.InetAddress;
import java.net.URI;

class Finding {
    public static void main(String[] args) throws Exception {
        WebServer server = WebServer.builder()
                .address(InetAddress.getByName("127.0.0.1"))
                .port(0)
                .routing(routing -> routing.get("/", (request, response) -> response.send("ok")))
                .build()
                .start();
        System.out.println(URI.create("http://127.0.0.1:" + server.port()).toURL().openConnection().getHeaderField("Date"));
        server.stop();
    }
}
JAVA
java -Duser.timezone=Asia/Tokyo -cp 'lib/*' Finding.java 2>log.txt >out.txt || { cat log.txt; exit 1; }
cat out.txt

# Observed: a date that ends with the offset, instead of with GMT.
grep -q ' +0900$' out.txt
