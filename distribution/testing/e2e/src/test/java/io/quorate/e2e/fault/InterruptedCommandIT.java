package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.cli.StartupErrorIT;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Commands that write files are atomic: after SIGKILL, SIGTERM or a full disk, the result is
 * complete or is not used, the source is unmodified, and the same command succeeds when repeated.
 *
 * <p>{@code src/test/c/file-faults.c} injects the fault at a chosen file system call of the real
 * process. {@code -Dinterrupt.step=N} replaces the chosen calls by every N-th call.
 */
@Tag("nightly")
final class InterruptedCommandIT {
    private static final int STRIDE = Integer.getInteger("interrupt.step", 0);
    private static final String INJECTED_MESSAGE = "injected fault at ";
    private static final String ROOT_USER_FLAG = "--user=root:secret";
    private static final String[] FAST_ELECTION_FLAGS = {
        "--heartbeat-interval=20", "--election-timeout=200"
    };

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static Path faultLibrary;
    private static Path sourceDataDir;
    private static Path snapshot;
    private static String backupUrl;

    private enum FaultKind {
        KILL,
        TERM,
        ENOSPC
    }

    /**
     * A fault that is injected before the {@code count}-th file system call that matches {@code
     * pattern}.
     */
    private record Fault(FaultKind kind, String pattern, int count) {
        Fault(FaultKind kind, String pattern) {
            this(kind, pattern, 1);
        }

        Map<String, String> environment(Path root) {
            return Map.of(
                    "LD_PRELOAD", faultLibrary.toString(),
                    "FAULT", kind.name(),
                    "FAULT_ROOT", root.toString(),
                    "FAULT_PATTERN", pattern,
                    "FAULT_COUNT", Integer.toString(count));
        }
    }

    private interface Scenario {
        /** Runs in a new directory, and returns whether the command reached the fault. */
        boolean run(Fault fault) throws IOException;
    }

    private interface DataDirectoryCommand {
        /** Prepares a new member, and returns the command that creates its data directory. */
        List<String> prepare(Member target) throws IOException;
    }

    /** Creates a killed member with v2 and v3 keys and auth enabled, and backups of it. */
    @BeforeAll
    static void createSource() {
        Path directory = MEMBERS.newDirectory("faults");
        faultLibrary = directory.resolve("file-faults.so");
        Path sourceFile = Path.of("src/test/c/file-faults.c").toAbsolutePath();
        ReleaseArtifacts.sh(
                directory, "cc -shared -fPIC -o \"$1\" \"$2\" -ldl", faultLibrary, sourceFile);
        snapshot = directory.resolve("snapshot.db");
        backupUrl = "file://" + directory.resolve("backups");
        Member member =
                MEMBERS.start(
                        "source", Binaries.quorate(), "--enable-v2", "--backup-url=" + backupUrl);
        String v2SetCommand =
                "ETCDCTL_API=2 \"$1\" --endpoints=http://$2 --total-timeout=60s set /old v2";
        ReleaseArtifacts.sh(directory, v2SetCommand, Binaries.etcdctl34(), member.endpoint());
        runSuccessfully(etcdctlCommand(member, "put", "key", "value"));
        runSuccessfully(etcdctlCommand(member, "user", "add", "root:secret"));
        runSuccessfully(etcdctlCommand(member, "auth", "enable"));
        runSuccessfully(etcdctlCommand(member, ROOT_USER_FLAG, "snapshot", "save", snapshot));
        Wait.until(() -> member.metric("quorate_backup_lag_seconds") == 0, member::diagnostics);
        member.kill();
        sourceDataDir = member.dataDir();
    }

    @Test
    void migrateIntoAnEmptyDirectoryIsAtomic() throws IOException {
        assertCreatesDataDirectoryAtomically(
                target -> {
                    Files.createDirectory(target.dataDir());
                    target.addFlags("--storage-state=xodus");
                    return etcdutlCommand(
                            "migrate",
                            "--data-dir",
                            sourceDataDir,
                            "--into",
                            target.dataDir(),
                            "--storage-state=xodus");
                },
                new Fault(FaultKind.TERM, "write */log/*.wal*"),
                new Fault(FaultKind.ENOSPC, "write */state/*.xd"));
    }

    @Test
    void restoreWithAWalDirectoryIsAtomic() throws IOException {
        assertCreatesDataDirectoryAtomically(
                target -> {
                    String walDirFlag = "--wal-dir=" + target.directory().resolve("wal");
                    target.addFlags(walDirFlag);
                    return etcdutlCommand(
                            "snapshot",
                            "restore",
                            snapshot,
                            "--data-dir",
                            target.dataDir(),
                            walDirFlag);
                },
                new Fault(FaultKind.KILL, "write */state/*.table"));
    }

    @Test
    void restoreOfAContinuousBackupIsAtomic() throws IOException {
        assertCreatesDataDirectoryAtomically(
                target ->
                        etcdutlCommand(
                                "backups", "restore", backupUrl, "--data-dir", target.dataDir()),
                new Fault(FaultKind.KILL, "write */work/*.table*"),
                new Fault(FaultKind.ENOSPC, "write */work/*.table*"),
                new Fault(FaultKind.ENOSPC, "write */state/*.table*"));
    }

    @Test
    void snapshotFileOfAContinuousBackupIsAtomicAndEtcdAcceptsIt() throws IOException {
        runWithFaults(
                fault -> {
                    Path directory = MEMBERS.newDirectory("export");
                    Path file = directory.resolve("restored.db");
                    List<String> export =
                            etcdutlCommand(
                                    "backups", "restore", backupUrl, "--snapshot-file", file);
                    boolean faultInjected = wasFaultInjected(run(export, fault, directory));
                    if (Files.notExists(file)) {
                        runSuccessfully(export);
                        assertEquals(List.of("restored.db"), fileNames(directory));
                    }
                    Member etcd = createEtcdMember();
                    restoreWithEtcd(file, etcd.dataDir());
                    etcd.start();
                    assertContainsSourceData(etcd);
                    etcd.kill();
                    return faultInjected;
                },
                new Fault(FaultKind.KILL, "write *.incomplete/db"),
                new Fault(FaultKind.ENOSPC, "write *.incomplete/db"));
    }

    @Test
    void backupIsAtomic() throws IOException {
        assertCreatesDataDirectoryAtomically(
                target ->
                        etcdutlCommand(
                                "backup",
                                "--data-dir",
                                sourceDataDir,
                                "--backup-dir",
                                target.dataDir()),
                new Fault(FaultKind.KILL, "write */log/*.wal"));
    }

    @Test
    void etcdStartsOnlyOnACompletedRollback() throws IOException {
        Member source = createMember().addFlags("--transport=rafthttp");
        copyDataDirectory(sourceDataDir, source);
        source.start();
        Wait.until(() -> source.metric("quorate_cluster_protocol_version") == 0, () -> "");
        source.stop();
        runWithFaults(
                fault -> {
                    Member etcd = createEtcdMember();
                    copyDataDirectory(source.dataDir(), etcd);
                    List<String> rollback =
                            etcdutlCommand("rollback", "--data-dir", etcd.dataDir());
                    Exec.Result result = run(rollback, fault, etcd.directory());
                    if (!tryStart(etcd)) {
                        assertNotEquals(0, result.exitCode());
                        runSuccessfully(rollback);
                        etcd.start();
                    }
                    assertContainsSourceData(etcd);
                    etcd.kill();
                    return wasFaultInjected(result);
                },
                new Fault(FaultKind.ENOSPC, "write */db"),
                new Fault(FaultKind.KILL, "rename */db"));
    }

    @Test
    void migrateOfV2KeysAndDefragAreAtomic() throws IOException {
        runWithFaults(
                fault -> {
                    Member copy = createMember();
                    copyDataDirectory(sourceDataDir, copy);
                    boolean faultInjected = false;
                    for (List<String> command :
                            List.of(
                                    etcdutlCommand(
                                            "migrate", "--v2-keys", "--data-dir", copy.dataDir()),
                                    etcdutlCommand("defrag", "--data-dir", copy.dataDir()))) {
                        faultInjected |= wasFaultInjected(run(command, fault, copy.directory()));
                        runSuccessfully(command);
                    }
                    copy.start();
                    assertContainsSourceData(copy);
                    assertEquals(
                            "/old\nv2\n",
                            runSuccessfully(etcdctlCommand(copy, ROOT_USER_FLAG, "get", "/old")));
                    copy.kill();
                    return faultInjected;
                },
                new Fault(FaultKind.KILL, "rename */MANIFEST"));
    }

    @Test
    void snapshotSaveKeepsThePreviousFileUntilTheNewOneIsComplete() throws IOException {
        Member member = createMember();
        member.start();
        runWithFaults(
                fault -> {
                    Path directory = MEMBERS.newDirectory("save");
                    Path file = Files.copy(snapshot, directory.resolve("saved.db"));
                    List<String> save =
                            command(
                                    Binaries.quorateEtcdctl(),
                                    "--dial-timeout=60s",
                                    "--endpoints",
                                    member.endpoint(),
                                    "snapshot",
                                    "save",
                                    file);
                    boolean faultInjected = wasFaultInjected(run(save, fault, directory));
                    if (Files.mismatch(snapshot, file) >= 0) assertRestores(file);
                    runSuccessfully(save);
                    assertNotEquals(-1, Files.mismatch(snapshot, file));
                    assertEquals(List.of("saved.db"), fileNames(directory));
                    assertRestores(file);
                    return faultInjected;
                },
                new Fault(FaultKind.TERM, "write *.part"));
        member.kill();
    }

    @Test
    void pluginIsInstalledAndRemovedAtomically() throws IOException {
        Path jar =
                StartupErrorIT.buildPluginWithMissingNativeLibrary(
                        MEMBERS.newDirectory("jar").resolve("acme"));
        runWithFaults(
                fault -> {
                    Path directory = MEMBERS.newDirectory("plugins");
                    Path installedPlugin = directory.resolve("acme");
                    List<String> install = pluginsCommand(directory, "install", jar);
                    boolean faultInjected = wasFaultInjected(run(install, fault, directory));
                    if (Files.notExists(installedPlugin)) runSuccessfully(install);
                    assertEquals(
                            "acme: OK\n", runSuccessfully(pluginsCommand(directory, "verify")));
                    List<String> remove = pluginsCommand(directory, "remove", "acme");
                    faultInjected |= wasFaultInjected(run(remove, fault, directory));
                    if (Files.exists(installedPlugin)) {
                        runSuccessfully(pluginsCommand(directory, "verify"));
                        runSuccessfully(remove);
                    }
                    assertFalse(Files.exists(installedPlugin));
                    return faultInjected;
                },
                new Fault(FaultKind.KILL, "rename *"));
    }

    @Test
    void memberStartsAfterItsCertificateGenerationWasInterrupted() throws IOException {
        runWithFaults(
                fault -> {
                    Member member =
                            createMember().withTls().addFlags("--auto-tls", "--peer-auto-tls");
                    fault.environment(member.dataDir().resolve("fixtures"))
                            .forEach(member::withEnv);
                    boolean started = tryStart(member);
                    member.kill();
                    assertTrue(tryStart(member.withEnv("LD_PRELOAD", "")), member::diagnostics);
                    member.kill();
                    return !started || member.log().contains(INJECTED_MESSAGE);
                },
                new Fault(FaultKind.KILL, "write */key.pem*"));
    }

    @Test
    void packagerPublishesOnlyCompleteFilesAndCleansUpAfterAKilledRun() throws IOException {
        Path recipe =
                Files.writeString(MEMBERS.newDirectory("recipe").resolve("own.yml"), "name: own");
        runWithFaults(
                fault -> {
                    Path outputDirectory = MEMBERS.newDirectory("dist");
                    Path packager = Binaries.home().resolve("bin/quorate-pack");
                    List<String> command =
                            command(
                                    packager,
                                    recipe,
                                    "--formats=tarball",
                                    "--into",
                                    outputDirectory);
                    boolean faultInjected = wasFaultInjected(run(command, fault, outputDirectory));
                    ReleaseArtifacts.sh(
                            outputDirectory,
                            """
                            for file in *.tar.gz; do [ ! -e "$file" ] || gzip -t "$file"; done
                            [ ! -e SHA256SUMS ] || sha256sum -c SHA256SUMS
                            """);
                    runSuccessfully(command);
                    ReleaseArtifacts.sh(outputDirectory, "sha256sum -c SHA256SUMS");
                    ReleaseArtifacts.sh(outputDirectory, "[ $(stat -c %a SHA256SUMS) = 644 ]");
                    assertEquals(
                            3,
                            fileNames(outputDirectory).size(),
                            fileNames(outputDirectory)::toString);
                    return faultInjected;
                },
                new Fault(FaultKind.KILL, "write */SHA256SUMS*"));
    }

    /**
     * Runs a scenario with each of the chosen faults. With {@code -Dinterrupt.step}, cycles through
     * all fault kinds at successive calls instead.
     */
    private static void runWithFaults(Scenario scenario, Fault... faults) throws IOException {
        if (STRIDE == 0) {
            for (Fault fault : faults) assertTrue(scenario.run(fault), "never reached: " + fault);
            return;
        }
        for (int i = 0; ; i++) {
            Fault fault =
                    new Fault(
                            FaultKind.values()[i % FaultKind.values().length], "*", 1 + i * STRIDE);
            System.out.println(fault);
            if (!scenario.run(fault)) return;
        }
    }

    private static void assertCreatesDataDirectoryAtomically(
            DataDirectoryCommand command, Fault... faults) throws IOException {
        runWithFaults(fault -> verifyDataDirectoryCreation(command, fault), faults);
    }

    private static boolean verifyDataDirectoryCreation(DataDirectoryCommand creation, Fault fault)
            throws IOException {
        Member target = createMember();
        List<String> command = creation.prepare(target);
        Exec.Result result = run(command, fault, target.directory());
        if (Files.notExists(target.dataDir()) || fileNames(target.dataDir()).isEmpty()) {
            // Only a command that fails before it creates the stores leaves no trace.
            assertTrue(
                    result.stderr().contains(INJECTED_MESSAGE + "mkdir")
                            || result.stderr().contains("/work"),
                    result::toString);
            runSuccessfully(command);
            target.start();
        } else if (!tryStart(target)) {
            assertNotEquals(0, result.exitCode());
            assertTrue(target.log().contains("run that command again"), target::diagnostics);
            runSuccessfully(command);
            target.start();
        }
        assertContainsSourceData(target);
        target.kill();
        return wasFaultInjected(result);
    }

    private static void assertContainsSourceData(Member member) {
        Exec.Result unauthenticatedGet =
                Exec.run(etcdctlCommand(member, "get", "key"), Map.of(), "");
        assertTrue(
                unauthenticatedGet.stderr().contains("user name is empty"),
                "auth is off: " + unauthenticatedGet);
        assertEquals(
                "key\nvalue\n",
                runSuccessfully(etcdctlCommand(member, ROOT_USER_FLAG, "get", "key")));
    }

    private static void assertRestores(Path file) {
        restoreWithEtcd(file, MEMBERS.newDirectory("restored"));
    }

    private static void restoreWithEtcd(Path file, Path dataDir) {
        runSuccessfully(
                command(Binaries.etcdutl37(), "snapshot", "restore", file, "--data-dir", dataDir));
    }

    private static void copyDataDirectory(Path source, Member target) {
        ReleaseArtifacts.sh(target.directory(), "cp -R \"$1\" data", source);
    }

    /**
     * Starts a member and returns true if it becomes ready. Otherwise asserts that it exited with
     * an error.
     */
    private static boolean tryStart(Member member) {
        CompletableFuture<String> ready = member.whenReady();
        member.launch();
        try {
            ready.orTimeout(120, TimeUnit.SECONDS).join();
            return true;
        } catch (CompletionException e) {
            assertNotEquals(0, member.awaitExit(), member::diagnostics);
            return false;
        }
    }

    private static Member createMember() {
        return MEMBERS.create("target", Binaries.quorate(), FAST_ELECTION_FLAGS);
    }

    private static Member createEtcdMember() {
        return MEMBERS.create("etcd", Binaries.etcd37(), FAST_ELECTION_FLAGS);
    }

    private static Exec.Result run(List<String> command, Fault fault, Path faultRoot) {
        Map<String, String> environment = new HashMap<>(fault.environment(faultRoot));
        environment.put("QUORATE_AOT", "off");
        Exec.Result result = Exec.run(command, environment, "");
        assertFalse(result.stderr().contains("\tat "), "a stack trace: " + result.stderr());
        if (!wasFaultInjected(result)) assertEquals(0, result.exitCode(), result::toString);
        return result;
    }

    private static boolean wasFaultInjected(Exec.Result result) {
        return result.stderr().contains(INJECTED_MESSAGE);
    }

    private static String runSuccessfully(List<String> command) {
        Exec.Result result = Exec.run(command, Map.of(), "");
        assertEquals(0, result.exitCode(), () -> command + ": " + result);
        return result.stdout();
    }

    private static List<String> etcdctlCommand(Member member, Object... args) {
        List<String> command = command(Binaries.etcdctl37(), args);
        command.add("--endpoints=" + member.endpoint());
        command.addAll(List.of("--dial-timeout=60s", "--command-timeout=60s"));
        return command;
    }

    private static List<String> etcdutlCommand(Object... args) {
        return command(Binaries.quorateEtcdutl(), args);
    }

    private static List<String> pluginsCommand(Path directory, Object... args) {
        List<String> command = command(Binaries.quorate(), args);
        command.addAll(1, List.of("plugins", "--plugins-dir=" + directory));
        return command;
    }

    private static List<String> command(Path program, Object... args) {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        for (Object arg : args) command.add(arg.toString());
        return command;
    }

    private static List<String> fileNames(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString()).sorted().toList();
        }
    }
}
