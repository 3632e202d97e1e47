#!/usr/bin/env bash
# Each stopped Helidon WebServer 4.5.0 leaks a thread, "helidon-idle-connection-timer", which prevents the server's
# routing and everything that its handlers refer to from being garbage-collected.
#
# This affects programs that start and stop many servers in one JVM, such as test suites: thread count and heap use grow
# with each server. The timer cannot be disabled, and no public API exposes it.
#
# Workaround: share servers between tests, and make handlers release their data on shutdown. Helidon's pull request
# 11979 cancels the timer task in release line 27.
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

# Observed after stopping five servers:
grep -qx 'timers 5, handlers 5' out.txt
