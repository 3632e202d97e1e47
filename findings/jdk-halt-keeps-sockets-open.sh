#!/usr/bin/env bash
# On JDK 25, Runtime.halt takes about 300 ms if any thread is blocked in a system call, as in every server. The JVM stops
# all Java code and then waits for that thread, so the sockets stay open although nothing serves them.
#
# When a replica halts after a failed fsync, clients keep sending it requests that then fail, and its peers notice its
# exit that much later.
#
# Workaround: -XX:UserThreadWaitAttemptsAtExit=0.
#
# Requires JDK 25 (JAVA_HOME). Exits with 0 if the JDK still behaves this way.
set -euo pipefail
bin=${JAVA_HOME:+$JAVA_HOME/bin/}
"${bin}java" -version 2>&1 | grep 'version "25' || { echo "set JAVA_HOME to a JDK 25" >&2; exit 2; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >Finding.java <<'JAVA'
import java.net.*;

public class Finding {
    /** Prints how long a peer's connection stays open after the peer has begun to exit. */
    public static void main(String[] args) throws Throwable {
        if (args.length == 2) peer(args[0], Integer.parseInt(args[1]));
        var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "Finding", args[0], "" + server.getLocalPort())
                .start();
        var in = server.accept().getInputStream();
        in.read();
        long start = System.nanoTime();
        in.read();
        System.out.println((System.nanoTime() - start) / 1_000_000);
    }

    static void peer(String mode, int port) throws Throwable {
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        if (!mode.equals("idle")) {
            new Thread(() -> { try { socket.getInputStream().read(); } catch (Exception e) { } }).start();
        }
        Thread.sleep(1000);
        socket.getOutputStream().write(0);
        Runtime.getRuntime().halt(1);
    }
}
JAVA
"${bin}javac" -nowarn Finding.java
idle=$("${bin}java" Finding idle) reading=$("${bin}java" Finding reading)
fixed=$(JDK_JAVA_OPTIONS=-XX:UserThreadWaitAttemptsAtExit=0 "${bin}java" Finding reading 2>/dev/null)
echo "no other thread: $idle ms"
echo "a thread reads the socket: $reading ms"
echo "the same with the workaround: $fixed ms"

# Observed with 25.0.3: 4, 308 and 6 ms.
((idle < 200 && reading >= 290 && fixed < 200))
