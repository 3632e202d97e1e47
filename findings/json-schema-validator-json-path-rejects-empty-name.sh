#!/usr/bin/env bash
# With PathType.JSON_PATH, networknt's json-schema-validator 3.0.9 cannot print the location of an error in a property
# whose name is empty, although JSON allows that name and RFC 9535 can select it. Validation returns the error as usual.
# The IllegalArgumentException comes later, from toString() of the location.
#
# Workaround: use PathType.LEGACY or PathType.JSON_POINTER.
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
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><version>3.0.9</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import com.networknt.schema.*;
import com.networknt.schema.path.PathType;
import java.util.List;

public class Finding {
    public static void main(String[] args) {
        for (PathType type : List.of(PathType.JSON_POINTER, PathType.LEGACY, PathType.JSON_PATH)) {
            var config = SchemaRegistryConfig.builder().pathType(type).build();
            var errors = SchemaRegistry
                    .withDefaultDialect(SpecificationVersion.DRAFT_2020_12, builder -> builder.schemaRegistryConfig(config))
                    .getSchema("{\"additionalProperties\": {\"maximum\": 9}}")
                    .validate("{\"\": 10}", InputFormat.JSON);
            System.out.print(type + ": " + errors.size() + " error, ");
            try {
                System.out.println("at " + errors.get(0).getInstanceLocation());
            } catch (IllegalArgumentException e) {
                System.out.println(e);
            }
        }
    }
}
JAVA
java -cp 'lib/*' Finding.java | tee out.txt

diff - out.txt <<'OBSERVED'
JSON_POINTER: 1 error, at /
LEGACY: 1 error, at $.
JSON_PATH: 1 error, java.lang.IllegalArgumentException: A JSONPath selector cannot be empty
OBSERVED
