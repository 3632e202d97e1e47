package io.quorate.e2e.fault;

import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import java.nio.file.Path;

/**
 * Runs members under {@code src/test/c/disk-faults.c}. A file in a member's directory then
 * activates a fault of its sync calls.
 */
final class DiskFaults {
    private final Path launcher;

    /** Compiles the launcher. */
    DiskFaults(Members factory) {
        launcher = factory.newDirectory("launcher").resolve("disk-faults");
        Path source = Path.of("src/test/c/disk-faults.c").toAbsolutePath();
        ReleaseArtifacts.sh(launcher.getParent(), "cc -o \"$1\" \"$2\"", launcher, source);
    }

    /** Intercepts the sync calls of a member from its next start. */
    void intercept(Member member) {
        member.withLauncher(launcher.toString(), member.directory().toString());
    }
}
