#!/usr/bin/env bash
# Spring Integration 7.2.0's `LockRegistryLeaderInitiator` checks its leadership by reentering the lock with `tryLock`.
# If that returns false, it revokes the leadership, but never calls `unlock` for the original acquisition. If `tryLock`
# throws instead, it does unlock.
#
# Returning false is the natural way for a lock to say that it was lost. The thread then keeps one hold too many. With a
# lock that counts holds, as `ReentrantLock` does, the next term ends without a release, and the lock stays held after
# the initiator has stopped. A lock that refuses reentry until it is unlocked never makes that candidate the leader
# again. The workaround is to throw from `tryLock` when a lost lock is reentered.
#
# Requires JDK 17 or newer and Maven. Exits with 0 if Spring Integration still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-core</artifactId><version>7.2.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.springframework.core.task.support.TaskExecutorAdapter;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

class Finding {
    /** Fails the first heartbeat, waits for the second term, and stops the initiator. */
    static void run(boolean throwing) throws Exception {
        var lock = new ReentrantLock() {
            int calls;

            @Override
            public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
                if (++calls != 2) return super.tryLock(time, unit);
                if (throwing) throw new IllegalStateException("lost");
                return false;
            }
        };
        var terms = new CountDownLatch(2);
        var executor = Executors.newSingleThreadExecutor();
        var initiator = new LockRegistryLeaderInitiator(key -> lock);
        initiator.setTaskExecutor(new TaskExecutorAdapter(executor));
        initiator.setApplicationEventPublisher(event -> {
            if (event instanceof OnGrantedEvent) terms.countDown();
        });
        initiator.start();
        if (!terms.await(60, TimeUnit.SECONDS)) System.out.println("no second term");
        initiator.stop();
        int holds = executor.submit(lock::getHoldCount).get();
        executor.shutdown();
        System.out.println("tryLock " + (throwing ? "threw" : "returned false") + ", holds after stop: " + holds);
    }

    public static void main(String[] args) throws Exception {
        run(false);
        run(true);
    }
}
JAVA
java -cp 'lib/*' Finding.java 2>log.txt >out.txt || { cat log.txt out.txt; exit 1; }
cat out.txt

# Observed:
#   tryLock returned false, holds after stop: 1
#   tryLock threw, holds after stop: 0
[ "$(cat out.txt)" = $'tryLock returned false, holds after stop: 1\ntryLock threw, holds after stop: 0' ]
