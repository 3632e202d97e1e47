#!/usr/bin/env bash
# The page cache of Xodus 2.0.1 is set-associative, with two ways. It derives the set from a page's address in a way that
# can give all pages within 64 KiB the same set, which is harmless only at the default page size of 64 KiB.
#
# With pages of 4 KiB, a cache of 16 MiB does not retain a store of 1 MiB: random gets keep reading its pages again.
#
# Workaround: raise exodus.log.cache.generationCount to twice the number of pages in 64 KiB.
#
# Requires JDK 17 or newer and Maven. Exits with 0 if Xodus still behaves this way.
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

cat >Finding.java <<'JAVA'
import java.util.concurrent.atomic.AtomicLong;
import jetbrains.exodus.ArrayByteIterable;
import jetbrains.exodus.bindings.IntegerBinding;
import jetbrains.exodus.env.*;

public class Finding {
    static void measure(int pageBytes, int ways) {
        var config = new EnvironmentConfig().setLogCacheShared(false).setMemoryUsage(16 << 20).setGcEnabled(false)
                .setLogCachePageSize(pageBytes).setLogCacheGenerationCount(ways);
        try (var env = (EnvironmentImpl) Environments.newInstance(pageBytes + "-" + ways, config)) {
            Store store = env.computeInTransaction(txn -> env.openStore("keys", StoreConfig.WITHOUT_DUPLICATES, txn));
            var value = new ArrayByteIterable(new byte[100]);
            env.executeInTransaction(txn -> {
                for (int i = 0; i < 10_000; i++) store.put(txn, IntegerBinding.intToEntry(i), value);
            });
            var readBytes = new AtomicLong();
            env.getLog().addReadBytesListener((bytes, count) -> readBytes.addAndGet(count));
            for (int pass = 0; pass < 3; pass++) {
                readBytes.set(0);
                env.executeInReadonlyTransaction(txn -> {
                    var random = new java.util.Random(1);
                    for (int i = 0; i < 10_000; i++) store.get(txn, IntegerBinding.intToEntry(random.nextInt(10_000)));
                });
            }
            System.out.printf("pages of %d KiB, %d ways: 10,000 gets read %s%n", pageBytes >> 10, ways,
                    readBytes.get() < 1 << 20 ? "less than 1 MiB" : readBytes.get() > 50 << 20 ? "more than 50 MiB" : readBytes + " bytes");
        }
    }

    public static void main(String[] args) {
        measure(64 << 10, 2);
        measure(4 << 10, 2);
        measure(4 << 10, 32);
    }
}
JAVA
java -cp 'lib/*' Finding.java 2>errors | tee output || { cat errors; exit 1; }
diff - output <<'END'
pages of 64 KiB, 2 ways: 10,000 gets read less than 1 MiB
pages of 4 KiB, 2 ways: 10,000 gets read more than 50 MiB
pages of 4 KiB, 32 ways: 10,000 gets read less than 1 MiB
END
