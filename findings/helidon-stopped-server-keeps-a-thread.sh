#!/usr/bin/env bash
# Each Helidon WebServer 4.5.0 leaves a thread behind when it is stopped, "helidon-idle-connection-timer", and that thread keeps the
# server's routing, with all that its handlers refer to, from being collected.
#
# It hurts programs that start and stop many servers in one JVM, such as test suites: threads and heap grow with each. No setting
# switches the timer off, and nothing public leads to it.
#
# What helps: share servers among tests, and let handlers drop their data at the stop. Helidon's pull request 11979 cancels the
# timer's task, in the line 27.
#
# Needs JDK 21 or newer and Maven. Exits with 0 when Helidon still does this.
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
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.util.stream.Stream;

class Finding {
    public static void main(String[] args) throws Exception {
        var held = Stream.generate(Finding::startAndStop).limit(5).toList();
        for (int i = 0; i < 5; i++) {
            System.gc();
            Thread.sleep(200);
        }
        long timers = Thread.getAllStackTraces().keySet().stream().filter(t -> t.getName().startsWith("helidon-idle")).count();
        System.out.println("timers " + timers + ", handlers " + held.stream().filter(data -> data.get() != null).count());
    }

    static WeakReference<byte[]> startAndStop() {
        byte[] data = new byte[1024];
        WebServer.builder()
                .address(InetAddress.getLoopbackAddress())
                .port(0)
                .shutdownHook(false)
                .routing(routing -> routing.get("/", (request, response) -> response.send(data)))
                .build()
                .start()
                .stop();
        return new WeakReference<>(data);
    }
}
JAVA
java -cp 'lib/*' Finding.java 2>log.txt >out.txt || { cat log.txt; exit 1; }
cat out.txt

# Seen, after five servers were stopped:
grep -qx 'timers 5, handlers 5' out.txt
