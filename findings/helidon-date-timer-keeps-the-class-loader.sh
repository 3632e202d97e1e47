#!/usr/bin/env bash
# Helidon 4.5.0 starts the thread "helidon-http-timer" in a static initializer, when it first needs the time. Its web
# server needs the time for every connection, even if the response has a Date header of its own. The timer never ends,
# and no API reaches it. Helidon's class loader can therefore never be garbage-collected.
#
# This affects an application that is redeployed in a servlet container or a plugin host: each deployment leaks all
# its classes.
#
# Workaround: load Helidon once, in a shared class loader. Or define io.helidon.http.DateTimeHelper without its timer,
# before Helidon loads it.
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
import java.io.File;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;

class Finding {
    public static void main(String[] args) throws Exception {
        var control = deploy(false);
        var withTime = deploy(true);
        for (int i = 0; i < 5; i++) {
            System.gc();
            Thread.sleep(200);
        }
        boolean timer = Thread.getAllStackTraces().keySet().stream().anyMatch(t -> t.getName().equals("helidon-http-timer"));
        System.out.println("control kept " + (control.get() != null) + ", with the time kept " + (withTime.get() != null) + ", timer " + timer);
    }

    static WeakReference<ClassLoader> deploy(boolean readTime) throws Exception {
        var urls = new ArrayList<URL>();
        for (File jar : new File("lib").listFiles()) urls.add(jar.toURI().toURL());
        try (var loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Class.forName("io.helidon.http.Status", true, loader);
            if (readTime) loader.loadClass("io.helidon.http.DateTime").getMethod("timestamp").invoke(null);
            return new WeakReference<>(loader);
        }
    }
}
JAVA
java Finding.java | tee out.txt

# Observed:
grep -qx 'control kept false, with the time kept true, timer true' out.txt
