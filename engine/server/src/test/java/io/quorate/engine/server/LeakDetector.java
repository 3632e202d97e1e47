package io.quorate.engine.server;

import com.sun.management.HotSpotDiagnosticMXBean;

import io.quorate.testing.Wait;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the threads, sockets, files and objects that have appeared since its creation. */
final class LeakDetector {
    /** Threads that the JDK, the test libraries and Helidon share in a JVM. */
    private static final Pattern SHARED_THREAD =
            Pattern.compile(
                    "\"(ForkJoinPool|VirtualThread-|.*Poller|.*-Updater|Cleaner-|process reaper|junit-|surefire|grpc-(default|nio|shared)|helidon-http-timer)");

    private final Path directory;
    private final Map<String, String> before;
    private final List<WeakReference<?>> objects = new ArrayList<>();

    /** Creates a detector that ignores files outside a directory. */
    LeakDetector(Path directory) throws IOException {
        this.directory = directory.toRealPath();
        // The JDK opens a socket for its own use along with the first channel.
        ServerSocketChannel.open().close();
        this.before = resources();
    }

    /** Adds an object that must become unreachable. */
    void track(Object object) {
        objects.add(new WeakReference<>(object));
    }

    /** Checks the descriptors first, because a garbage collection would close leaked ones. */
    void assertNoLeaks() {
        awaitEmpty(() -> {
            Map<String, String> now = resources();
            now.keySet().removeAll(before.keySet());
            return List.copyOf(now.values());
        });
        awaitEmpty(() -> {
            System.gc();
            objects.removeIf(object -> object.refersTo(null));
            return objects.stream().map(object -> "retained " + object.get()).toList();
        });
    }

    private static void awaitEmpty(Callable<List<String>> leaks) {
        var found = new AtomicReference<List<String>>();
        Wait.until(
                () -> {
                    found.set(leaks.call());
                    return found.get().isEmpty();
                },
                () -> "; leaked: " + found);
    }

    /** Returns descriptions by identity. Descriptors and mappings are listed only on Linux. */
    private Map<String, String> resources() throws IOException {
        Map<String, String> found = new HashMap<>();
        Path dump = directory.resolve("threads.txt");
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .dumpThreads(dump.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
        for (String thread : Files.readString(dump).split("\n\n", -1)) {
            if (thread.startsWith("#") && !SHARED_THREAD.matcher(thread).find()) {
                found.put(thread.substring(0, thread.indexOf(' ')), thread);
            }
        }
        Files.delete(dump);
        if (!Files.exists(Path.of("/proc/self/fd"))) return found;
        List<String> files = new ArrayList<>(Files.readAllLines(Path.of("/proc/self/maps")));
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors.toList()) {
                try {
                    files.add(Files.readSymbolicLink(descriptor).toString());
                } catch (NoSuchFileException e) {
                    // Closed meanwhile.
                }
            }
        }
        for (String file : files) {
            if (file.startsWith("socket:") || file.contains(directory.toString())) {
                found.put(file, file);
            }
        }
        return found;
    }
}
