package io.quorate.e2e.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeInstruction;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/**
 * The wall clock can jump, so elections, leases and timeouts must use {@link System#nanoTime}.
 * Every server class that reads the wall clock is listed here with its reason.
 */
final class ClockIT {
    private static final Set<String> ALLOWED_CLASSES =
            Set.of(
                    // Uses the time to seed request and member IDs, for last_compaction_ts, and for
                    // the revision after a restore.
                    "io/quorate/engine/node/runtime/NodeRuntime",
                    "io/quorate/engine/service/v3/V3Services",
                    // Tells an operator when a lock was requested. No decision depends on it.
                    "io/quorate/api/client/lock/OwnerLabel",
                    // Log timestamps.
                    "io/quorate/etcd/logging/Log",
                    "io/quorate/gateway/GatewayLog",
                    "io/quorate/engine/service/v3/rpc/SlowRequestLog",
                    // File names of rotated audit logs.
                    "io/quorate/engine/server/network/RequestPoliciesFactory",
                    // Credentials of external users expire at an absolute time.
                    "io/quorate/engine/server/plugin/AuthenticationPluginsFactory",
                    // Timestamps reported by /raft/probing.
                    "io/quorate/engine/service/peer/PeerStatusEndpoints",
                    "io/quorate/engine/service/peer/PeerEndpoints",
                    "io/quorate/transport/rafthttp/InboundHttpConnection",
                    // v2 keys expire at an absolute time that is stored in the Raft log.
                    "io/quorate/engine/service/v2/V2Api",
                    "io/quorate/engine/server/offline/KeyTransformer",
                    // Timestamps of audit records.
                    "io/quorate/engine/service/pipeline/Pipeline",
                    // The console compares the members' clocks.
                    "io/quorate/engine/service/console/ConsoleRouter",
                    // Backups are restored to, and expire at, an absolute time.
                    "io/quorate/engine/backup/capture/ContinuousBackup",
                    "io/quorate/engine/server/automation/StoredBackups",
                    // The time of a support archive, and the certificates that it says will expire.
                    "io/quorate/engine/service/support/SupportCollector",
                    "io/quorate/engine/server/support/ConfigurationReport",
                    "io/quorate/engine/server/support/StoppedMemberArchive",
                    // The age of abandoned temporary files.
                    "io/quorate/backend/backupfile/FileBackupStoreProvider",
                    // Certificate validity periods.
                    "io/quorate/api/tls/x509/GoTrustManager",
                    "io/quorate/engine/server/ClusterAuthority",
                    "io/quorate/setup/SetupCommands",
                    "io/quorate/api/tls/TrainingCertificates",
                    "io/quorate/api/tls/SelfSignedCertificates");

    private static final List<String> TOP_LEVEL_DIRECTORIES =
            List.of("api", "engine", "transports", "backends", "discovery", "spi", "distribution");

    /** Short-lived command-line tools, which are exempt. */
    private static final List<String> EXEMPT_TOOLS =
            List.of("distribution-cli-core", "distribution-etcdctl");

    /** Likewise exempt, but in the server's jar. */
    private static final String ETCDUTL_PACKAGE = "io/quorate/etcdutl/";

    @Test
    @Tag("T31")
    void onlyListedClassesReadTheWallClock() throws IOException {
        Set<String> classNames = new TreeSet<>();
        int jarCount = 0;
        try (Stream<Path> files = Files.list(Binaries.home().resolve("lib"))) {
            for (Path jar : files.filter(ClockIT::isServerJar).toList()) {
                jarCount++;
                collectWallClockReaders(jar, classNames);
            }
        }
        assertEquals(new TreeSet<>(ALLOWED_CLASSES), classNames, jarCount + " jars");
    }

    private static boolean isServerJar(Path jar) {
        String name = jar.getFileName().toString();
        return TOP_LEVEL_DIRECTORIES.stream()
                        .anyMatch(part -> name.startsWith("quorate-" + part + "-"))
                && EXEMPT_TOOLS.stream()
                        .noneMatch(tool -> name.startsWith("quorate-" + tool + "-"));
    }

    private static void collectWallClockReaders(Path jar, Set<String> classNames)
            throws IOException {
        try (JarFile file = new JarFile(jar.toFile())) {
            for (JarEntry entry : file.stream().toList()) {
                String name = entry.getName();
                if (!name.endsWith(".class") || !name.startsWith("io/quorate/")) continue;
                if (name.startsWith(ETCDUTL_PACKAGE)) continue;
                try (InputStream in = file.getInputStream(entry)) {
                    ClassModel model = ClassFile.of().parse(in.readAllBytes());
                    if (readsWallClock(model)) {
                        classNames.add(name.replaceAll("(\\$.*)?\\.class$", ""));
                    }
                }
            }
        }
    }

    private static boolean readsWallClock(ClassModel model) {
        for (MethodModel method : model.methods()) {
            if (method.code().isEmpty()) continue;
            for (CodeElement element : method.code().get()) {
                if (element instanceof InvokeInstruction call && isWallClockCall(call)) return true;
            }
        }
        return false;
    }

    private static boolean isWallClockCall(InvokeInstruction call) {
        String owner = call.owner().asInternalName();
        String name = call.name().stringValue();
        return owner.equals("java/lang/System") && name.equals("currentTimeMillis")
                || owner.startsWith("java/time/") && name.equals("now")
                || owner.equals("java/time/InstantSource") && name.equals("system")
                || owner.equals("java/time/Clock") && name.startsWith("system")
                || owner.equals("java/util/Date")
                        && name.equals("<init>")
                        && call.type().stringValue().equals("()V");
    }
}
