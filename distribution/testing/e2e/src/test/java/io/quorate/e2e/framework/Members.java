package io.quorate.e2e.framework;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The server processes of one test (or of one test class): all are destroyed when it ends, also
 * when it fails. A failed test prints the end of each server's log and keeps the folders.
 */
public final class Members implements AfterEachCallback, AfterAllCallback {
    private static final Pattern ISO_DURATION = Pattern.compile("\"[^\"]*\":\"-?PT[0-9.]+[HMS]");

    private enum Scope {
        TEST,
        CLASS
    }

    private final Scope scope;
    private final List<Member> members = new ArrayList<>();
    private final List<Path> directories = new ArrayList<>();
    private boolean failed;

    private Members(Scope scope) {
        this.scope = scope;
    }

    /** Servers that live as long as one test method; for an instance field. */
    public static Members perTest() {
        return new Members(Scope.TEST);
    }

    /** Servers shared by the methods of a class; for a static field. */
    public static Members perClass() {
        return new Members(Scope.CLASS);
    }

    /** A new empty folder, removed after a test that passes. */
    public synchronized Path newDirectory(String name) {
        try {
            Files.createDirectories(Binaries.scratchDirectory());
            Path directory = Files.createTempDirectory(Binaries.scratchDirectory(), name + "-");
            directories.add(directory);
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts a server of one member in a new folder and waits until it serves. */
    public Member start(String name, Path executable, String... flags) {
        Member member = create(name, executable, flags);
        member.start();
        return member;
    }

    /** A member with ports and a folder of its own, not yet started. */
    public synchronized Member create(String name, Path executable, String... flags) {
        return createIn(newDirectory(name), name, executable, flags);
    }

    /** A member that keeps its data and its log in a given folder, not yet started. */
    public synchronized Member createIn(
            Path directory, String name, Path executable, String... flags) {
        Member member = new Member(name, executable, directory, List.of(flags));
        members.add(member);
        return member;
    }

    @Override
    public void afterEach(ExtensionContext context) {
        if (context.getExecutionException().isPresent()) {
            failed = true;
            // A class that shares servers compares outputs; their logs would bury the difference.
            if (scope == Scope.TEST) {
                members.forEach(member -> System.err.println(member.diagnostics()));
            }
        }
        if (scope == Scope.TEST) cleanUp();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        failed |= context.getExecutionException().isPresent();
        // The end of a class inside is heard of too.
        boolean nested = context.getRequiredTestClass().isAnnotationPresent(Nested.class);
        if (scope == Scope.CLASS && !nested) cleanUp();
    }

    private synchronized void cleanUp() {
        members.forEach(Member::kill);
        if (!failed) members.forEach(Members::assertNoIsoDurations);
        members.clear();
        if (!failed) directories.forEach(Members::delete);
        directories.clear();
    }

    /** Tools read durations as Go prints them, {@code 327.1ms}, whichever line they stand in. */
    private static void assertNoIsoDurations(Member member) {
        Matcher matcher = ISO_DURATION.matcher(member.log());
        if (matcher.find()) {
            throw new AssertionError(
                    "the log has a duration in Java's form: "
                            + matcher.group()
                            + member.diagnostics());
        }
    }

    private static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
