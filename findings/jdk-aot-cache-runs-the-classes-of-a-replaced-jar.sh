#!/usr/bin/env bash
# The JVM is meant to reject an AOT cache if a JAR file on the class path has changed since the cache was recorded.
# JDK 25.0.3 accepts the cache without a warning, even with -XX:AOTMode=on, and runs the old classes from it. A dynamic
# CDS archive of the same program is rejected. This is JDK-8377932.
#
# Workaround: delete the cache when a JAR file changes, or name the cache after the version of the application.
#
# Requires JDK 25.0.3 (JAVA_HOME). Exits with 0 if the JDK still behaves this way.
set -euo pipefail
bin=${JAVA_HOME:+$JAVA_HOME/bin/}
"${bin}java" -version 2>&1 | grep 'version "25' || { echo "set JAVA_HOME to a JDK 25" >&2; exit 2; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

# Builds a program that prints its argument.
build() {
  echo "class App { void main() { IO.println(\"$1\"); } }" >App.java
  "${bin}javac" App.java
  "${bin}jar" cf app.jar App.class
}

build old
"${bin}java" -XX:AOTCacheOutput=app.aot -cp app.jar App >/dev/null
"${bin}java" -XX:ArchiveClassesAtExit=app.jsa -cp app.jar App >/dev/null
build 'new, and longer'
aot=$("${bin}java" -XX:AOTCache=app.aot -XX:AOTMode=on -cp app.jar App 2>&1)
cds=$("${bin}java" -XX:SharedArchiveFile=app.jsa -cp app.jar App | tail -n 1)
echo "AOT cache: $aot; CDS archive: $cds" | tee out.txt

# Observed:
grep -qxF 'AOT cache: old; CDS archive: new, and longer' out.txt
