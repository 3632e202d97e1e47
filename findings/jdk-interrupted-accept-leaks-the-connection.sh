#!/usr/bin/env bash
# On JDK 25, ServerSocketChannel.accept can throw ClosedByInterruptException after the kernel has returned a connection.
# That connection is neither returned nor closed, even if the channel was closed before the interrupt.
#
# A server that stops its accept thread with close() and interrupt() therefore leaks file descriptors, and a client that
# connects at that moment waits until the server's process exits.
#
# Workaround: only close the channel.
#
# Requires JDK 25 (JAVA_HOME). Exits with 0 if the JDK still behaves this way.
set -euo pipefail
bin=${JAVA_HOME:+$JAVA_HOME/bin/}
"${bin}java" -version 2>&1 | grep 'version "25' || { echo "set JAVA_HOME to a JDK 25" >&2; exit 2; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >Finding.java <<'JAVA'
import java.io.IOException;
import java.net.*;
import java.nio.channels.ServerSocketChannel;

public class Finding {
    /** Prints how many of 200 connections stay open after their listener has stopped. */
    public static void main(String[] args) throws Exception {
        int open = 0;
        for (int i = 0; i < 200; i++) {
            var server = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
            var acceptor = new Thread(() -> { try { while (true) server.accept().close(); } catch (IOException e) { } });
            acceptor.start();
            Thread.sleep(1);
            try (var client = new Socket("127.0.0.1", server.socket().getLocalPort())) {
                server.close();
                if (args[0].equals("interrupt")) acceptor.interrupt();
                acceptor.join();
                client.setSoTimeout(200);
                client.getOutputStream().write(0);
                client.getInputStream().read();
            } catch (SocketTimeoutException e) {
                open++;
            } catch (SocketException reset) { }
        }
        System.out.println(open);
    }
}
JAVA
interrupted=$("${bin}java" Finding.java interrupt) closed=$("${bin}java" Finding.java close)
echo "close and interrupt: $interrupted of 200 connections stay open"
echo "close only: $closed of 200"

# Observed with 25.0.3: 161 and 0. The first number depends on scheduling.
((interrupted > 0 && closed == 0))
