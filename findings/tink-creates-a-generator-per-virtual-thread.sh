#!/usr/bin/env bash
# The AES-GCM Aead of Tink 1.24.0 creates a SecureRandom for each thread that encrypts, and searches the class path for
# Conscrypt each time, without remembering that it is absent. With a virtual thread per request, that happens for every
# request, and the failed search costs far more than encrypting a small message.
#
# Workaround: encrypt on long-lived threads, or draw the nonces from one shared SecureRandom and pass them to
# InsecureNonceAesGcmJce, an internal class that produces the same ciphertext.
#
# Requires JDK 21 or newer and Maven. Exits with 0 if Tink still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

mvn -q -B dependency:copy -Dartifact=com.google.crypto.tink:tink:1.24.0 -DoutputDirectory=.

cat >Finding.java <<'JAVA'
import java.net.*;
import java.nio.file.Path;
import java.security.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;

public class Finding {
    static final AtomicInteger generators = new AtomicInteger();
    static final AtomicInteger searches = new AtomicInteger();

    public static void main(String[] args) throws Exception {
        SecureRandom random = new SecureRandom();
        Provider.Service original = random.getProvider().getService("SecureRandom", random.getAlgorithm());
        Security.insertProviderAt(new Provider("counting", "1", "") {{
            putService(new Service(this, "SecureRandom", "counted", "", null, null) {
                @Override public Object newInstance(Object parameter) throws NoSuchAlgorithmException {
                    generators.incrementAndGet();
                    return original.newInstance(parameter);
                }
            });
        }}, 1);
        var loader = new URLClassLoader(new URL[] {Path.of("tink-1.24.0.jar").toUri().toURL()}) {
            @Override protected Class<?> findClass(String name) throws ClassNotFoundException {
                if (name.startsWith("org.conscrypt")) searches.incrementAndGet();
                return super.findClass(name);
            }
        };
        Class<?> type = loader.loadClass("com.google.crypto.tink.subtle.AesGcmJce");
        Object aead = type.getConstructor(byte[].class).newInstance((Object) new byte[32]);
        Callable<Object> encrypt = () -> type.getMethod("encrypt", byte[].class, byte[].class).invoke(aead, new byte[100], new byte[0]);
        encrypt.call();
        count("one platform thread", Executors.newSingleThreadExecutor(), encrypt);
        count("virtual threads", Executors.newVirtualThreadPerTaskExecutor(), encrypt);
    }

    static void count(String name, ExecutorService executor, Callable<Object> encrypt) throws Exception {
        generators.set(0);
        searches.set(0);
        try (executor) {
            for (int i = 0; i < 1000; i++) executor.submit(encrypt).get();
        }
        System.out.println(name + ": 1000 messages, " + generators + " generators, " + searches + " class searches");
    }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" Finding.java | tee out.txt

# Observed:
#   one platform thread: 1000 messages, 1 generators, 1 class searches
#   virtual threads: 1000 messages, 1000 generators, 1000 class searches
grep -qx 'one platform thread: 1000 messages, 1 generators, 1 class searches' out.txt
grep -qx 'virtual threads: 1000 messages, 1000 generators, 1000 class searches' out.txt
