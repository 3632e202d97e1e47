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
 * A JUnit extension that owns the server processes of a test or test class and kills them at the
 * end. If a test fails, it prints the end of each log and keeps the directories.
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

    /** Returns an extension for an instance field, whose servers live for one test method. */
    public static Members perTest() {
        return new Members(Scope.TEST);
    }

    /** Returns an extension for a static field, whose servers are shared by the class. */
    public static Members perClass() {
        return new Members(Scope.CLASS);
    }

    /** Creates an empty directory, which is deleted if the test passes. */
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

    /** Starts a single-member cluster in a new directory and waits until it is ready. */
    public Member start(String name, Path executable, String... flags) {
        Member member = create(name, executable, flags);
        member.start();
        return member;
    }

    /** Creates an unstarted member with its own ports and directory. */
    public synchronized Member create(String name, Path executable, String... flags) {
        return createIn(newDirectory(name), name, executable, flags);
    }

    /** Creates an unstarted member that keeps its data and log in the given directory. */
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
            // Classes that share servers compare outputs, and the logs would obscure the
            // difference.
            if (scope == Scope.TEST) {
                members.forEach(member -> System.err.println(member.diagnostics()));
            }
        }
        if (scope == Scope.TEST) cleanUp();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        failed |= context.getExecutionException().isPresent();
        // This callback also runs after each nested class.
        boolean nested = context.getRequiredTestClass().isAnnotationPresent(Nested.class);
        if (scope == Scope.CLASS && !nested) cleanUp();
    }

    private synchronized void cleanUp() {
        members.forEach(Member::kill);
        if (!failed) members.forEach(Members::assertNoIsoDurations);
        members.clear();
        if (!failed) directories.forEach(Members::deleteRecursively);
        directories.clear();
    }

    /** Log consumers expect durations in Go's format, such as {@code 327.1ms}, in every line. */
    private static void assertNoIsoDurations(Member member) {
        Matcher matcher = ISO_DURATION.matcher(member.log());
        if (matcher.find()) {
            throw new AssertionError(
                    "the log contains an ISO 8601 duration: "
                            + matcher.group()
                            + member.diagnostics());
        }
    }

    /** Deletes a directory and its contents. */
    public static void deleteRecursively(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
