#!/usr/bin/env bash
# A Hazelcast 5.7.0 member with the default configuration joins a multicast group and discovers members there, although
# its configuration reports that multicast is disabled.
#
# `getMulticastConfig().isEnabled()` is false, both in the supplied configuration and in that of the running member. The
# cause is auto-detection (`getAutoDetectionConfig()`), a separate setting: if it detects no cloud environment, it
# starts the multicast joiner without changing the flag. Two deployments on one network that rely on the flag for
# isolation are merged.
#
# Workaround: `getJoin().getAutoDetectionConfig().setEnabled(false)`, or enable another joiner.
#
# Requires JDK 17 or newer, Maven and Linux (/proc). Exits with 0 if Hazelcast still behaves this way.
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

cat >Finding.java <<'JAVA'
import com.hazelcast.config.Config;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import java.nio.file.Files;
import java.nio.file.Path;

class Finding {
    /** Whether a socket of this process listens on Hazelcast's multicast port, 54327 (D437). */
    static boolean listens() throws Exception {
        return (Files.readString(Path.of("/proc/self/net/udp")) + Files.readString(Path.of("/proc/self/net/udp6"))).contains(":D437 ");
    }

    static void member(String title, boolean detection) throws Exception {
        Config config = new Config();
        config.setProperty("hazelcast.phone.home.enabled", "false");
        config.getNetworkConfig().getJoin().getAutoDetectionConfig().setEnabled(detection);
        HazelcastInstance member = Hazelcast.newHazelcastInstance(config);
        boolean flag = member.getConfig().getNetworkConfig().getJoin().getMulticastConfig().isEnabled();
        System.out.println(title + ": multicast enabled=" + flag + ", listens to the group=" + listens());
        member.shutdown();
    }

    public static void main(String[] args) throws Exception {
        member("default", true);
        member("without auto-detection", false);
        System.exit(0);
    }
}
JAVA
java -cp 'lib/*' Finding.java 2>log.txt >out.txt || { cat log.txt; exit 1; }
cat out.txt

# Observed:
#   default: multicast enabled=false, listens to the group=true
#   without auto-detection: multicast enabled=false, listens to the group=false
grep -qx 'default: multicast enabled=false, listens to the group=true' out.txt
grep -qx 'without auto-detection: multicast enabled=false, listens to the group=false' out.txt
