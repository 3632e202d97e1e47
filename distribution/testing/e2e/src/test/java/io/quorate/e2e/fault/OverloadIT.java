package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Three members must survive an {@link OverloadWorkload} on one follower, and a restart after
 * SIGKILL, within their memory limit and without raising NOSPACE. Elections and lease expiry depend
 * on the machine's speed, so the test allows them.
 */
@Timeout(900)
@Tag("nightly")
@Tag("timing")
final class OverloadIT {
    private static final int LIMIT_MIB = 512;
    private static final Duration DURATION = Duration.ofSeconds(20);
    private static final List<String> NAMES = List.of("m1", "m2", "m3");

    /** The loads that must make progress. */
    private static final List<String> REQUIRED_LOADS =
            List.of(
                    OverloadWorkload.LIST,
                    OverloadWorkload.LARGE_PUT,
                    OverloadWorkload.LEASE_RENEWAL);

    @RegisterExtension final Members members = Members.perTest();

    @ParameterizedTest
    @CsvSource({
        "file, false, jdk",
        "xodus, false, jdk",
        "file, true, jdk",
        "file, true, conscrypt",
        "file, true, fips"
    })
    void membersStayWithinMemoryLimit(String backend, boolean tls, String plugin) throws Exception {
        Optional<Certificates> authority =
                tls ? Optional.of(new Certificates(members.newDirectory("tls"))) : Optional.empty();
        Cluster cluster = startCluster(backend, plugin, authority);
        List<Member> all = NAMES.stream().map(cluster::member).toList();
        Member follower = cluster.anyMemberExcept(cluster.awaitLeader());

        try (var target = new OverloadTarget(follower, authority)) {
            var workload = new OverloadWorkload(target);
            Map<String, OverloadWorkload.Counts> counts = workload.run(DURATION);
            counts.forEach((load, count) -> System.out.println(load + ": " + count));

            assertAliveWithinLimit(all);
            for (String load : REQUIRED_LOADS) {
                assertTrue(counts.get(load).completed().get() > 0, load + " never completed");
            }
            // Nothing disarms an alarm, so the final status shows any that was raised.
            String errors = workload.status().getErrorsList().toString();
            assertFalse(errors.contains("NOSPACE"), errors);
        }
        // The peak of a process is lost when it exits, so it is checked again at the last moment.
        assertAliveWithinLimit(all);

        all.forEach(Member::kill);
        Member.startAll(all);
        assertAliveWithinLimit(all);
    }

    private Cluster startCluster(String backend, String plugin, Optional<Certificates> authority)
            throws Exception {
        List<String> flags = new ArrayList<>(Binaries.cryptoFlags(plugin));
        flags.add("--memory-limit=" + LIMIT_MIB + "MiB");
        flags.add("--storage-log=" + backend);
        flags.add("--storage-state=" + backend);
        flags.add(Member.SHORT_TIMEOUT_FLAG);
        var cluster = new Cluster(members, Binaries.quorate());
        if (authority.isPresent()) {
            flags.addAll(issueTlsFlags(authority.get()));
            cluster.withTls("--cacert=" + authority.get().ca());
        }
        for (String name : NAMES) {
            cluster.withMember(name, flags.toArray(String[]::new));
            cluster.member(name).withProductionJit().withStartTimeout(Duration.ofMinutes(3));
        }
        return cluster.start();
    }

    /** Returns the flags for TLS with clients, and for mutual TLS with peers. */
    private static List<String> issueTlsFlags(Certificates authority) throws Exception {
        authority.issueForJdk("member");
        return List.of(
                "--cert-file=" + authority.certificate("member"),
                "--key-file=" + authority.key("member"),
                "--peer-cert-file=" + authority.certificate("member"),
                "--peer-key-file=" + authority.key("member"),
                "--peer-trusted-ca-file=" + authority.ca(),
                "--peer-client-cert-auth");
    }

    private static void assertAliveWithinLimit(List<Member> all) {
        for (Member member : all) {
            assertTrue(member.isAlive(), member::diagnostics);
            long peakMib = member.peakResidentBytes() >> 20;
            System.out.println(member.name() + " has a peak RSS of " + peakMib + " MiB");
            assertTrue(peakMib < LIMIT_MIB, member.name() + " has used " + peakMib + " MiB");
        }
    }
}
