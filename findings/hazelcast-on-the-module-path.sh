#!/usr/bin/env bash
# Hazelcast 5.7.0 starts on the class path but not on the module path, with the same jars and the same program. On the
# module path it fails to load JDK classes (`NoClassDefFoundError: sun/misc/Unsafe`).
#
# Its jar declares an automatic module name (`com.hazelcast.core`) but has no descriptor, so nothing requires the JDK
# modules that it uses. On the class path all JDK modules are resolved; a modular program gets only those that it and
# its libraries require.
#
# Workaround: `--add-modules java.se,jdk.unsupported,jdk.net`, also for a runtime built with jlink.
#
# Requires JDK 17 or newer and Maven. Exits with 0 if Hazelcast still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>com.hazelcast</groupId><artifactId>hazelcast</artifactId><version>5.7.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

mkdir -p src/finding
cat >src/module-info.java <<'JAVA'
module finding {
    requires com.hazelcast.core;
}
JAVA
cat >src/finding/Finding.java <<'JAVA'
package finding;

import com.hazelcast.config.Config;
import com.hazelcast.core.Hazelcast;

public class Finding {
    public static void main(String[] args) {
        Config config = new Config();
        config.setProperty("hazelcast.phone.home.enabled", "false");
        config.getNetworkConfig().getJoin().getAutoDetectionConfig().setEnabled(false);
        try {
            Hazelcast.newHazelcastInstance(config).getMap("map").put("key", "value");
            System.out.println("starts");
        } catch (NoClassDefFoundError e) {
            System.out.println("misses " + e.getMessage());
        }
        System.exit(0);
    }
}
JAVA
javac -d classes -p lib src/module-info.java src/finding/Finding.java 2>javac.txt || { cat javac.txt; exit 1; }

run() {
    echo "$1: $(shift; timeout 120 java "$@" 2>log.txt || { tail -n 20 log.txt >&2; echo failed; })"
}
{
    run "class path" -cp 'classes:lib/*' finding.Finding
    run "module path" -p classes:lib -m finding/finding.Finding
    run "module path with more modules" --add-modules java.se,jdk.unsupported,jdk.net -p classes:lib -m finding/finding.Finding
} | tee out.txt

# Observed:
#   class path: starts
#   module path: misses sun/misc/Unsafe
#   module path with more modules: starts
[ "$(cat out.txt)" = $'class path: starts\nmodule path: misses sun/misc/Unsafe\nmodule path with more modules: starts' ]
