#!/usr/bin/env bash
# In Xodus 2.0.1, exodus.gc.runPeriod is documented as the pause after a garbage collection cycle that has not reached its
# goal. It also ends each cycle, so the collector idles about half of the time, whatever the setting and the backlog.
#
# With a period of 100 ms and a backlog of thousands of files, cycles start at least 200 ms apart.
#
# Workaround: use larger files, so that less of the working half goes to the cost per file.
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
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import jetbrains.exodus.ArrayByteIterable;
import jetbrains.exodus.bindings.IntegerBinding;
import jetbrains.exodus.env.*;

public class Finding {
    public static void main(String[] args) throws Exception {
        var config = new EnvironmentConfig().setLogFileSize(64).setGcEnabled(false)
                .setGcStartIn(0).setGcRunPeriod(100).setGcTransactionTimeout(0).setGcFilesDeletionDelay(0);
        try (var env = (EnvironmentImpl) Environments.newInstance("data", config)) {
            Store store = env.computeInTransaction(txn -> env.openStore("queue", StoreConfig.WITHOUT_DUPLICATES, txn));
            var value = new ArrayByteIterable(new byte[30_000]);
            for (int i = 0; i < 10_000; i++) env.executeInTransaction(txn -> store.put(txn, IntegerBinding.intToEntry(0), value));

            var starts = new LinkedBlockingQueue<Long>();
            env.getGC().addBeforeGcAction(() -> starts.add(System.currentTimeMillis()));
            config.setGcEnabled(true);
            env.gc();
            long previous = starts.poll(60, TimeUnit.SECONDS);
            for (int cycle = 2; cycle <= 4; cycle++) {
                long start = starts.poll(60, TimeUnit.SECONDS);
                System.err.printf("%d ms, %d files%n", start - previous, env.getLog().getNumberOfFiles());
                System.out.printf("cycle %d starts at least two periods later: %b%n", cycle, start - previous >= 200);
                previous = start;
            }
        }
    }
}
JAVA
java -cp 'lib/*' Finding.java 2>errors | tee output || { cat errors; exit 1; }
grep ' ms, ' errors
diff - output <<'END'
cycle 2 starts at least two periods later: true
cycle 3 starts at least two periods later: true
cycle 4 starts at least two periods later: true
END
