#!/usr/bin/env bash
# The JVM verifies the signature of every signed jar on the module path at start-up, even if no module requires it: reading
# module-info.class starts the verifier. On the class path, a jar costs nothing until a class is loaded from it.
#
# Modular command-line tools that merely have Bouncy Castle in their lib directory start about 0.3 s later.
#
# Workaround: remove the signature files and the manifest's digests, or keep the jar off the module path.
#
# Requires JDK 17 or newer and Maven. Exits with 0 if the JDK still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

mvn -q -B dependency:copy -Dartifact=org.bouncycastle:bcprov-jdk18on:1.87 -DoutputDirectory=lib
echo 'public class Finding { public static void main(String[] args) {} }' >Finding.java
javac -d classes Finding.java

# Prints whether the JVM loaded its signature verifier.
verifies() {
    java -Xlog:class+load "$@" Finding >classes.log
    grep -q 'sun.security.util.SignatureFileVerifier ' classes.log && grep -q 'sun.security.pkcs.PKCS7 ' classes.log && echo yes || echo no
}
class_path=$(verifies -cp 'classes:lib/*')
module_path=$(verifies -p lib -cp classes)
echo "unused jar is verified on the class path: $class_path, on the module path: $module_path"
[ "$class_path $module_path" = "no yes" ]
