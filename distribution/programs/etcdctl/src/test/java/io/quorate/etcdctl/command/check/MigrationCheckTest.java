package io.quorate.etcdctl.command.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.EtcdRelease;
import io.quorate.api.proto.DowngradeInfo;
import io.quorate.api.proto.StatusResponse;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.stream.Stream;

/**
 * Tests the evaluation of status responses. The mixed-cluster end-to-end test runs the command
 * against a live cluster.
 */
final class MigrationCheckTest {
    @Test
    void quorateWithOneSupportedEtcdVersionPasses() {
        assertEquals(
                List.of(),
                findProblems(status("3.5.34"), status("3.5.37"), status(EtcdRelease.VERSION)));
    }

    @ParameterizedTest
    @CsvSource({
        "3.5.33, false, 3.5.34",
        "3.5.33, true, 3.5.34",
        "3.5.34, true,",
        "3.6.0, false,",
        "3.6.5, false,",
        "3.6.13, true, 3.6.14",
        "3.6.14, true,",
        "3.7.0, false, 3.7.1"
    })
    void oldestPatchReleaseDependsOnAuthentication(String version, boolean auth, String required) {
        var member = new MigrationCheck.MemberStatus("m", "", status(version).build());
        assertEquals(
                Stream.ofNullable(required).toList(),
                MigrationCheck.findProblems(List.of(member), () -> auth).stream()
                        .map(problem -> problem.replaceAll(".*upgrade it to (\\S+).*", "$1"))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({"3.5.34, false", "3.6.5, true", "3.6.14, false", "3.7.3, false"})
    void olderPatchReleaseCausesWarningAboutNestedTransactions(String version, boolean warns) {
        var member = new MigrationCheck.MemberStatus("m", "", status(version).build());
        assertEquals(warns, MigrationCheck.findWarning(List.of(member)).isPresent());
    }

    @Test
    void eachProblemIncludesRemedy() {
        assertSingleProblem("only 3.5 to 3.7", status("3.4.23"));
        assertSingleProblem("only 3.5 to 3.7", status("3.8.0-alpha.0"));
        assertSingleProblem("finish the upgrade", status("3.5.37"), status("3.6.17"));
        assertSingleProblem("restore quorum", status("3.6.17").setLeader(0));
        assertSingleProblem(
                "alarm disarm", status("3.6.17").addErrors("memberID:1 alarm:NOSPACE "));
        assertSingleProblem(
                "downgrade cancel",
                status("3.6.17").setDowngradeInfo(DowngradeInfo.newBuilder().setEnabled(true)));
    }

    @Test
    void unixSocketPeerUrlIsReported() {
        assertTrue(MigrationCheck.findPeerUrlProblem("https://etcd-1.example:2380").isEmpty());
        assertTrue(MigrationCheck.findPeerUrlProblem("http://[::1]:2380").isEmpty());
        assertTrue(MigrationCheck.findPeerUrlProblem("http://etcd_1:2380").isEmpty());
        assertTrue(MigrationCheck.findPeerUrlProblem("unix://etcd:2380").isPresent());
    }

    private static void assertSingleProblem(
            String expected, StatusResponse.Builder... memberStatuses) {
        List<String> problems = findProblems(memberStatuses);
        assertTrue(
                problems.size() == 1 && problems.getFirst().contains(expected), problems::toString);
    }

    private static StatusResponse.Builder status(String version) {
        return StatusResponse.newBuilder().setVersion(version).setLeader(1);
    }

    private static List<String> findProblems(StatusResponse.Builder... memberStatuses) {
        return MigrationCheck.findProblems(
                Stream.of(memberStatuses)
                        .map(status -> new MigrationCheck.MemberStatus("m", "", status.build()))
                        .toList(),
                () -> true);
    }
}
