#!/usr/bin/env bash
# jetcd 0.8.7 calls a watch listener's `onError` when the connection to etcd is lost, but the watch continues: once etcd
# is back, it delivers further events to the same listener.
#
# In gRPC and in Reactive Streams, `onError` is terminal, so the natural reaction is to create a new watch. Each restart
# of a member then leaks one more live watch, and every event is handled multiple times. `Watcher.isClosed()`
# distinguishes the two cases: it is false here, and true if the watch has really ended.
#
# Requires JDK 17 or newer, Maven and Debian's apt-get. Exits with 0 if jetcd still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

apt-get download -qq etcd-server=3.4.23-4+b4 2>apt.txt || { cat apt.txt; exit 1; }
dpkg -x etcd-server_*.deb etcd
etcd/usr/bin/etcd --version | head -n 1

cat >pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><version>0.8.7</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import java.io.File;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

class Finding {
    static final BlockingQueue<String> calls = new LinkedBlockingQueue<>();

    static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    static int freePort() throws Exception {
        try (ServerSocket socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }

    static void expect(String call) throws Exception {
        String seen = calls.poll(60, TimeUnit.SECONDS);
        System.out.println(seen);
        if (!call.equals(seen)) throw new IllegalStateException("expected " + call + ", seen " + seen);
    }

    public static void main(String[] args) throws Exception {
        String url = "http://127.0.0.1:" + freePort();
        String peer = "http://127.0.0.1:" + freePort();
        ProcessBuilder etcd =
                new ProcessBuilder(
                                "etcd/usr/bin/etcd", "--data-dir", "data", "--listen-client-urls", url, "--advertise-client-urls", url,
                                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default=" + peer)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(new File("etcd.txt")));
        Process member = etcd.start();
        try (Client client = Client.builder().endpoints(url).build()) {
            long revision = client.getKVClient().put(bytes("key"), bytes("0")).get(60, TimeUnit.SECONDS).getHeader().getRevision();
            Watch.Watcher watcher =
                    client.getWatchClient()
                            .watch(
                                    bytes("key"),
                                    WatchOption.builder().withRevision(revision + 1).build(),
                                    Watch.listener(
                                            answer -> answer.getEvents().forEach(event -> calls.add("onNext " + event.getKeyValue().getValue())),
                                            error -> calls.add("onError"),
                                            () -> calls.add("onCompleted")));
            client.getKVClient().put(bytes("key"), bytes("1")).get(60, TimeUnit.SECONDS);
            expect("onNext 1");

            member.destroy();
            member.waitFor();
            expect("onError");
            System.out.println("closed: " + watcher.isClosed());

            member = etcd.start();
            client.getKVClient().put(bytes("key"), bytes("2")).get(60, TimeUnit.SECONDS);
            // onError may be called several times while etcd is down.
            while ("onError".equals(calls.peek())) calls.take();
            expect("onNext 2");
        } finally {
            member.destroy();
            member.waitFor();
        }
        System.exit(0);
    }
}
JAVA
java -cp 'lib/*' Finding.java 2>log.txt >out.txt || { cat log.txt out.txt; exit 1; }
cat out.txt

# Observed:
#   onNext 1
#   onError
#   closed: false
#   onNext 2
[ "$(cat out.txt)" = $'onNext 1\nonError\nclosed: false\nonNext 2' ]
