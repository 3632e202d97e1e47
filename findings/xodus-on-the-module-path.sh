#!/usr/bin/env bash
# JetBrains Xodus 2.0.1 cannot be used on the module path: its jars have split packages, and the JVM does not start if
# two modules contain the same package.
#
# Neither javac, which compiles against the one required jar, nor Maven, which puts all of them on the module path,
# reports a problem.
#
# Workaround: run the whole program on the class path, or merge the jars with the shade plugin and add a module
# descriptor.
#
# Requires JDK 17 or newer, Maven and unzip. Exits with 0 if Xodus still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.jetbrains.xodus</groupId><artifactId>xodus-environment</artifactId><version>2.0.1</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
mkdir xodus && mv lib/xodus-*.jar xodus/

# Lists the packages that occur in more than one jar.
for jar in xodus/*.jar; do
    unzip -Z1 "$jar" '*.class' | grep -v -e META-INF -e module-info | sed 's,/[^/]*$,,' | sort -u | sed "s,$, $(basename "$jar"),"
done | awk '{ jars[$1] = jars[$1] " " $2; count[$1]++ } END { for (p in count) if (count[p] > 1) print p ":" jars[p] }' | sort | tee shared.txt

mkdir src
echo 'public class Finding { public static void main(String[] args) { System.out.println("starts"); } }' >src/Finding.java
javac -d classes src/Finding.java
echo "class path: $(java -cp 'classes:lib/*:xodus/*' Finding 2>&1)" | tee out.txt
echo "module path: $(java -p xodus:lib --add-modules ALL-MODULE-PATH -cp classes Finding 2>&1 | grep -o '[A-Za-z]*Exception.*' || true)" | tee -a out.txt

# Observed:
#   jetbrains/exodus/crypto: xodus-environment-2.0.1.jar xodus-openAPI-2.0.1.jar
#   … and four more packages
#   class path: starts
#   module path: ResolutionException: Modules xodus.utils and xodus.compress export package jetbrains.exodus.util to module annotations
[ "$(wc -l <shared.txt)" = 5 ]
grep -qx 'class path: starts' out.txt
grep -q '^module path: ResolutionException: Module.* package jetbrains.exodus' out.txt
