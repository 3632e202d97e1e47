#!/usr/bin/env bash
# Under Jazzer 0.30.0, Set.contains throws for a hash set of protobuf-java 4.36.2 field descriptors. After a miss, Jazzer's
# hook calls compareTo on the elements, which the set itself never does, and a FieldDescriptor refuses to be compared with
# a field of another message. A fuzz target then reports a failure in correct code.
#
# Workaround: keep the descriptors in a list.
#
# Requires JDK 17 or newer and Maven. Exits with 0 if the behavior is unchanged.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><version>0.30.0</version></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>4.36.2</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import java.util.Set;

public class Finding {
    public static void main(String[] args) {
        fuzzerTestOneInput(new byte[0]);
    }

    public static void fuzzerTestOneInput(byte[] ignored) {
        var fields = Set.copyOf(Duration.getDescriptor().getFields());
        try {
            System.out.println("contains: " + fields.contains(Timestamp.getDescriptor().findFieldByName("nanos")));
        } catch (IllegalArgumentException e) {
            System.out.println("contains: " + e.getMessage());
        }
    }
}
JAVA
javac -cp 'lib/*' Finding.java
{
  java -cp '.:lib/*' Finding
  java -cp '.:lib/*' com.code_intelligence.jazzer.Jazzer --target_class=Finding --instrumentation_includes=Finding -runs=1 2>jazzer.log
} | grep '^contains' | uniq | tee out.txt

diff - out.txt <<'OBSERVED'
contains: false
contains: FieldDescriptors can only be compared to other FieldDescriptors for fields of the same message type.
OBSERVED
