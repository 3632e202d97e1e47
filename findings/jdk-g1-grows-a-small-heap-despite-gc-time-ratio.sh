#!/usr/bin/env bash
# -XX:GCTimeRatio=1 allows G1 to spend half of the time in pauses before it enlarges the heap. JDK 25 scales that
# threshold by the heap's share of half of -Xmx, down to 1%. A small heap therefore grows at a pause time of 1% if -Xmx
# is large, and the same program takes more memory on a larger host.
#
# A server with little live data, but a generous or default -Xmx, takes several times the memory that it needs.
#
# Workaround: -XX:+UnlockExperimentalVMOptions -XX:G1ExpandByPercentOfAvailable=0 limits each step to one region.
#
# Requires micromamba. Exits with 0 if the JDK still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
micromamba create -q -y -p "$dir/jdk" -c conda-forge openjdk=25.0.2 >/dev/null
jdk/bin/java -version 2>&1 | sed -n 1p

cat >Finding.java <<'JAVA'
public class Finding {
    /** Allocates 3 GB, of which the last 3 MB are live, and prints the size of the heap in MiB. */
    public static void main(String[] args) throws Exception {
        var recent = new byte[3000][];
        for (int i = 0; i < 3_000_000; i++) {
            recent[i % recent.length] = new byte[1000];
            if (i % 1000 == 0) Thread.sleep(1);
        }
        System.out.println(Runtime.getRuntime().totalMemory() >> 20);
    }
}
JAVA
jdk/bin/javac Finding.java
heap() { jdk/bin/java -XX:+UseG1GC -XX:GCTimeRatio=1 -XX:G1HeapRegionSize=1m -Xms64m "$@" Finding; }
small=$(heap -Xmx256m) large=$(heap -Xmx16g)
fixed=$(heap -Xmx16g -XX:+UnlockExperimentalVMOptions -XX:G1ExpandByPercentOfAvailable=0)
echo "-Xmx256m: $small MiB"
echo "-Xmx16g: $large MiB"
echo "the same with the workaround: $fixed MiB"

# Observed with 25.0.2: 66, 243 and 83 MiB.
((small < 128 && large > 2 * small && fixed < 128))
