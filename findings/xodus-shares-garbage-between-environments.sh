#!/usr/bin/env bash
# When Xodus 2.0.1 collects a file without live records, which is routine for a queue or a log, it appends to the static
# ExpiredLoggableCollection.EMPTY.
#
# The list never shrinks. Each later commit of every environment in the JVM counts its entries as that environment's
# garbage again, so commits slow down with the age of the process, and the collector's statistics are wrong.
#
# Workaround: patch getEMPTY() to return a new collection.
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
import jetbrains.exodus.ArrayByteIterable;
import jetbrains.exodus.bindings.IntegerBinding;
import jetbrains.exodus.env.*;
import jetbrains.exodus.tree.ExpiredLoggableCollection;

public class Finding {
    static Store createStore(Environment env, String name) {
        return env.computeInTransaction(txn -> env.openStore(name, StoreConfig.WITHOUT_DUPLICATES, txn));
    }

    static void insertKeys(String directory) {
        try (var env = (EnvironmentImpl) Environments.newInstance(directory)) {
            Store store = createStore(env, "keys");
            for (int i = 0; i < 50; i++) {
                var key = IntegerBinding.intToEntry(i);
                env.executeInTransaction(txn -> store.put(txn, key, key));
            }
            System.out.printf("%s: %d of %d bytes are garbage, and EMPTY has size %d%n", directory,
                    env.getGC().getFileFreeBytes(0), env.getLog().getHighAddress(), ExpiredLoggableCollection.getEMPTY().getSize());
        }
    }

    public static void main(String[] args) {
        insertKeys("first");
        var config = new EnvironmentConfig().setLogFileSize(64).setGcEnabled(false);
        try (var other = (EnvironmentImpl) Environments.newInstance("other", config)) {
            Store store = createStore(other, "queue");
            var value = new ArrayByteIterable(new byte[4000]);
            for (int i = 0; i < 400; i++) other.executeInTransaction(txn -> store.put(txn, IntegerBinding.intToEntry(0), value));
            for (int file = 0; file < 20; file++) other.getGC().doCleanFile(file * 65536L);
        }
        insertKeys("second");
    }
}
JAVA
java -cp 'lib/*' Finding.java 2>errors | tee output || { cat errors; exit 1; }
diff - output <<'END'
first: 3974 of 4721 bytes are garbage, and EMPTY has size 0
second: 14174 of 4721 bytes are garbage, and EMPTY has size 20
END
