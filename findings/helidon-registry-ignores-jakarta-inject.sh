#!/usr/bin/env bash
# Helidon's service registry 4.5.0 ignores classes with jakarta.inject annotations. They compile, its annotation
# processor reports nothing, and at run time the service is "not found".
#
# The registry has its own equivalent annotations (`@Service.Singleton`, `@Service.Inject`). A class written for another
# injector, or one from a library, is not a service until those are added, and only the failed lookup reveals this.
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
    <dependency><groupId>io.helidon.service</groupId><artifactId>helidon-service-registry</artifactId><version>4.5.0</version></dependency>
    <dependency><groupId>io.helidon.service</groupId><artifactId>helidon-service-codegen</artifactId><version>4.5.0</version></dependency>
    <dependency><groupId>io.helidon.codegen</groupId><artifactId>helidon-codegen-apt</artifactId><version>4.5.0</version></dependency>
    <dependency><groupId>jakarta.inject</groupId><artifactId>jakarta.inject-api</artifactId><version>2.0.1</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

mkdir -p src/finding
cat >src/finding/Standard.java <<'JAVA'
package finding;

@jakarta.inject.Singleton
public class Standard {}
JAVA
cat >src/finding/Own.java <<'JAVA'
package finding;

@io.helidon.service.registry.Service.Singleton
public class Own {}
JAVA
cat >src/finding/Finding.java <<'JAVA'
package finding;

import io.helidon.service.registry.ServiceRegistry;
import io.helidon.service.registry.ServiceRegistryManager;

public class Finding {
    public static void main(String[] args) {
        ServiceRegistryManager manager = ServiceRegistryManager.create();
        ServiceRegistry registry = manager.registry();
        System.out.println("@Service.Singleton: " + (registry.first(Own.class).isPresent() ? "found" : "not found"));
        System.out.println("@jakarta.inject.Singleton: " + (registry.first(Standard.class).isPresent() ? "found" : "not found"));
        manager.shutdown();
    }
}
JAVA
javac -proc:full -d classes -cp 'lib/*' src/finding/*.java 2>&1 | tee javac.txt
java -cp 'classes:lib/*' finding.Finding 2>log.txt >out.txt || { cat log.txt; exit 1; }
cat out.txt

# Observed, with no output from javac:
#   @Service.Singleton: found
#   @jakarta.inject.Singleton: not found
! grep -q -i -E 'warning|error' javac.txt
grep -qx '@Service.Singleton: found' out.txt
grep -qx '@jakarta.inject.Singleton: not found' out.txt
