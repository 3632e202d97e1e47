#!/usr/bin/env bash
# In JDK 25's Class-File API, andThen is documented to pass the output of one transform to the next. If both come from
# ClassTransform.transformingMethodBodies with a filter, the result instead applies both only to the methods that pass
# both filters. Two transforms for different methods then do nothing, without an error.
#
# Workaround: call transformClass once for each transform.
#
# Requires JDK 25 (JAVA_HOME). Exits with 0 if the JDK still behaves this way.
set -euo pipefail
bin=${JAVA_HOME:+$JAVA_HOME/bin/}
"${bin}java" -version 2>&1 | grep 'version "25' || { echo "set JAVA_HOME to a JDK 25" >&2; exit 2; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >Finding.java <<'JAVA'
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.util.Set;
import java.util.TreeSet;

class Finding {
    static final Set<String> transformed = new TreeSet<>();

    public static void main(String[] args) throws Exception {
        ClassModel model = ClassFile.of().parse(Object.class.getResourceAsStream("Object.class").readAllBytes());
        ClassFile.of().transformClass(model, only("equals").andThen(only("toString")));
        System.out.print("chained " + transformed);
        ClassFile.of().transformClass(model, only("equals"));
        ClassFile.of().transformClass(model, only("toString"));
        System.out.println(", separately " + transformed);
    }

    static ClassTransform only(String name) {
        return ClassTransform.transformingMethodBodies(method -> method.methodName().equalsString(name), (code, element) -> {
            transformed.add(name);
            code.with(element);
        });
    }
}
JAVA
"${bin}java" Finding.java | tee out.txt

# Observed:
grep -qxF 'chained [], separately [equals, toString]' out.txt
