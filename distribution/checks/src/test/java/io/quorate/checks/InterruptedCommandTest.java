package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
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
 * complete or is not used, the source is unharmed, and the same command succeeds when repeated.
 *
 * <p>{@code src/test/c/file-faults.c} injects the fault at a chosen file system call of the real
 * process. {@code -Dinterrupt.step=N} replaces the chosen calls by every N-th call.
 */
final class InterruptedCommandTest {
    private static final int STEP = Integer.getInteger("interrupt.step", 0);
    private static final String INJECTED = "injected fault at ";
    private static final String ROOT = "--user=root:secret";
    private static final String[] QUICK = {"--heartbeat-interval=20", "--election-timeout=200"};

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static Path library;
    private static Path source;
    private static Path snapshot;

    private enum Kind {
        KILL,
        TERM,
        ENOSPC
    }

    /** A fault before the n-th call that matches a pattern. */
    private record Fault(Kind kind, String pattern, int count) {
        Fault(Kind kind, String pattern) {
            this(kind, pattern, 1);
        }

        Map<String, String> environment(Path root) {
            return Map.of(
                    "LD_PRELOAD", library.toString(),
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

    /** Makes a killed member with keys of both APIs and auth on, and a snapshot of it. */
    @BeforeAll
    static void createSource() {
        Path folder = MEMBERS.folder("faults");
        boolean compiler = Shipped.attempt(folder, "command -v cc").exit() == 0;
        Assumptions.assumeTrue(
                compiler || System.getenv("CI") != null, "no cc; see src/test/sh/c-compiler.sh");
        library = folder.resolve("file-faults.so");
        Path code = Path.of("src/test/c/file-faults.c").toAbsolutePath();
        Shipped.sh(folder, "cc -shared -fPIC -o \"$1\" \"$2\" -ldl", library, code);
        snapshot = folder.resolve("snapshot.db");
        Member member = MEMBERS.start("source", Binaries.ours(), "--enable-v2");
        String v2 = "ETCDCTL_API=2 \"$1\" --endpoints=http://$2 --total-timeout=60s set /old v2";
        Shipped.sh(folder, v2, Binaries.etcdctl34(), member.endpoint());
        succeed(etcdctl(member, "put", "key", "value"));
        succeed(etcdctl(member, "user", "add", "root:secret"));
        succeed(etcdctl(member, "auth", "enable"));
        succeed(etcdctl(member, ROOT, "snapshot", "save", snapshot));
        member.kill();
        source = member.dataDir();
    }

    @Test
    void migrateIntoAnEmptyDirectoryIsAtomic() throws IOException {
        inject(
                fault -> {
                    Member target = member();
                    Files.createDirectory(target.dataDir());
                    return createsDataDirectory(
                            fault,
                            target.also("--storage-state=xodus"),
                            etcdutl(
                                    "migrate",
                                    "--data-dir",
                                    source,
                                    "--into",
                                    target.dataDir(),
                                    "--storage-state=xodus"));
                },
                new Fault(Kind.TERM, "write */log/*.wal*"),
                new Fault(Kind.ENOSPC, "write */state/*.xd"));
    }

    @Test
    void restoreWithAWalDirectoryIsAtomic() throws IOException {
        inject(
                fault -> {
                    Member target = member();
                    String wal = "--wal-dir=" + target.folder().resolve("wal");
                    return createsDataDirectory(
                            fault,
                            target.also(wal),
                            etcdutl(
                                    "snapshot",
                                    "restore",
                                    snapshot,
                                    "--data-dir",
                                    target.dataDir(),
                                    wal));
                },
                new Fault(Kind.KILL, "write */state/*.table"));
    }

    @Test
    void backupIsAtomic() throws IOException {
        inject(
                fault -> {
                    Member target = member();
                    return createsDataDirectory(
                            fault,
                            target,
                            etcdutl(
                                    "backup",
                                    "--data-dir",
                                    source,
                                    "--backup-dir",
                                    target.dataDir()));
                },
                new Fault(Kind.KILL, "write */log/*.wal"));
    }

    @Test
    void migrateOfV2KeysAndDefragAreAtomic() throws IOException {
        inject(
                fault -> {
                    Member copy = member();
                    Shipped.sh(copy.folder(), "cp -R \"$1\" data", source);
                    boolean reached = false;
                    for (List<String> command :
                            List.of(
                                    etcdutl("migrate", "--v2-keys", "--data-dir", copy.dataDir()),
                                    etcdutl("defrag", "--data-dir", copy.dataDir()))) {
                        reached |= reached(run(command, fault, copy.folder()));
                        succeed(command);
                    }
                    copy.start();
                    assertHoldsSource(copy);
                    assertEquals("/old\nv2\n", succeed(etcdctl(copy, ROOT, "get", "/old")));
                    copy.kill();
                    return reached;
                },
                new Fault(Kind.KILL, "rename */MANIFEST"));
    }

    @Test
    void snapshotSaveKeepsThePreviousFileUntilTheNewOneIsComplete() throws IOException {
        Member member = member();
        member.start();
        inject(
                fault -> {
                    Path folder = MEMBERS.folder("save");
                    Path file = Files.copy(snapshot, folder.resolve("saved.db"));
                    List<String> save =
                            command(
                                    Binaries.ownEtcdctl(),
                                    "--dial-timeout=60s",
                                    "--endpoints",
                                    member.endpoint(),
                                    "snapshot",
                                    "save",
                                    file);
                    boolean reached = reached(run(save, fault, folder));
                    if (Files.mismatch(snapshot, file) >= 0) assertRestores(file);
                    succeed(save);
                    assertNotEquals(-1, Files.mismatch(snapshot, file));
                    assertEquals(List.of("saved.db"), names(folder));
                    assertRestores(file);
                    return reached;
                },
                new Fault(Kind.TERM, "write *.part"));
        member.kill();
    }

    @Test
    void pluginIsInstalledAndRemovedAtomically() throws IOException {
        Path jar = BadInputTest.pluginWithoutItsNativePart(MEMBERS.folder("jar").resolve("acme"));
        inject(
                fault -> {
                    Path folder = MEMBERS.folder("plugins");
                    Path installed = folder.resolve("acme");
                    List<String> install = plugins(folder, "install", jar);
                    boolean reached = reached(run(install, fault, folder));
                    if (Files.notExists(installed)) succeed(install);
                    assertEquals("acme: as installed\n", succeed(plugins(folder, "verify")));
                    List<String> remove = plugins(folder, "remove", "acme");
                    reached |= reached(run(remove, fault, folder));
                    if (Files.exists(installed)) {
                        succeed(plugins(folder, "verify"));
                        succeed(remove);
                    }
                    assertFalse(Files.exists(installed));
                    return reached;
                },
                new Fault(Kind.KILL, "rename *"));
    }

    @Test
    void memberStartsAfterItsCertificateGenerationWasInterrupted() throws IOException {
        inject(
                fault -> {
                    Member member = member().secure().also("--auto-tls", "--peer-auto-tls");
                    fault.environment(member.dataDir().resolve("fixtures")).forEach(member::with);
                    boolean served = starts(member);
                    member.kill();
                    assertTrue(starts(member.with("LD_PRELOAD", "")), member::report);
                    member.kill();
                    return !served || member.log().contains(INJECTED);
                },
                new Fault(Kind.KILL, "write */key.pem*"));
    }

    @Test
    void packagerPublishesOnlyCompleteFilesAndCleansUpAfterAKilledRun() throws IOException {
        Path recipe = Files.writeString(MEMBERS.folder("recipe").resolve("own.yml"), "name: own");
        inject(
                fault -> {
                    Path into = MEMBERS.folder("dist");
                    Path pack = Binaries.home().resolve("bin/quorate-pack");
                    List<String> command =
                            command(pack, recipe, "--formats=tarball", "--into", into);
                    boolean reached = reached(run(command, fault, into));
                    Shipped.sh(
                            into,
                            """
                            for file in *.tar.gz; do [ ! -e "$file" ] || gzip -t "$file"; done
                            [ ! -e SHA256SUMS ] || sha256sum -c SHA256SUMS
                            """);
                    succeed(command);
                    Shipped.sh(into, "sha256sum -c SHA256SUMS");
                    assertEquals(3, names(into).size(), names(into)::toString);
                    return reached;
                },
                new Fault(Kind.KILL, "write */SHA256SUMS*"));
    }

    /** Runs a scenario with the chosen faults, or in the long variant with all kinds in turn. */
    private static void inject(Scenario scenario, Fault... chosen) throws IOException {
        if (STEP == 0) {
            for (Fault fault : chosen) assertTrue(scenario.run(fault), "never reached: " + fault);
            return;
        }
        for (int i = 0; ; i++) {
            Fault fault = new Fault(Kind.values()[i % Kind.values().length], "*", 1 + i * STEP);
            System.out.println(fault);
            if (!scenario.run(fault)) return;
        }
    }

    private static boolean createsDataDirectory(Fault fault, Member target, List<String> command)
            throws IOException {
        Exec.Outcome outcome = run(command, fault, target.folder());
        if (Files.notExists(target.dataDir()) || names(target.dataDir()).isEmpty()) {
            // Only a command that could not even create its first directory leaves no trace.
            assertTrue(outcome.err().contains(INJECTED + "mkdir"), outcome::toString);
            succeed(command);
            target.start();
        } else if (!starts(target)) {
            assertNotEquals(0, outcome.exit());
            assertTrue(target.log().contains("run that command again"), target::report);
            succeed(command);
            target.start();
        }
        assertHoldsSource(target);
        target.kill();
        return reached(outcome);
    }

    private static void assertHoldsSource(Member member) {
        Exec.Outcome anonymous = Exec.run(etcdctl(member, "get", "key"), Map.of(), "");
        assertTrue(anonymous.err().contains("user name is empty"), "auth is off: " + anonymous);
        assertEquals("key\nvalue\n", succeed(etcdctl(member, ROOT, "get", "key")));
    }

    private static void assertRestores(Path file) {
        Path restored = MEMBERS.folder("restored");
        succeed(command(Binaries.etcdutl37(), "snapshot", "restore", file, "--data-dir", restored));
    }

    /** Returns whether a member serves clients; otherwise it has exited with an error. */
    private static boolean starts(Member member) {
        CompletableFuture<String> ready = member.serves();
        member.launch();
        try {
            ready.orTimeout(120, TimeUnit.SECONDS).join();
            return true;
        } catch (CompletionException e) {
            assertNotEquals(0, member.awaitExit(), member::report);
            return false;
        }
    }

    private static Member member() {
        return MEMBERS.create("target", Binaries.ours(), QUICK)
                .with("QUORATE_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    }

    private static Exec.Outcome run(List<String> command, Fault fault, Path root) {
        Map<String, String> environment = new HashMap<>(fault.environment(root));
        environment.put("QUORATE_AOT", "off");
        Exec.Outcome outcome = Exec.run(command, environment, "");
        assertFalse(outcome.err().contains("\tat "), "a stack trace: " + outcome.err());
        if (!reached(outcome)) assertEquals(0, outcome.exit(), outcome::toString);
        return outcome;
    }

    private static boolean reached(Exec.Outcome outcome) {
        return outcome.err().contains(INJECTED);
    }

    private static String succeed(List<String> command) {
        Exec.Outcome outcome = Exec.run(command, Map.of(), "");
        assertEquals(0, outcome.exit(), () -> command + ": " + outcome);
        return outcome.out();
    }

    private static List<String> etcdctl(Member member, Object... words) {
        List<String> command = command(Binaries.etcdctl37(), words);
        command.add("--endpoints=" + member.endpoint());
        command.addAll(List.of("--dial-timeout=60s", "--command-timeout=60s"));
        return command;
    }

    private static List<String> etcdutl(Object... words) {
        return command(Binaries.ourEtcdutl(), words);
    }

    private static List<String> plugins(Path directory, Object... words) {
        List<String> command = command(Binaries.ours(), words);
        command.addAll(1, List.of("plugins", "--plugins-dir=" + directory));
        return command;
    }

    private static List<String> command(Path program, Object... words) {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        for (Object word : words) command.add(word.toString());
        return command;
    }

    private static List<String> names(Path folder) throws IOException {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.map(entry -> entry.getFileName().toString()).sorted().toList();
        }
    }
}
