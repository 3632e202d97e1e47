package io.quorate.ctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.DowngradeInfo;
import io.quorate.api.proto.EtcdRelease;
import io.quorate.api.proto.StatusResponse;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.Stream;

/** What the check makes of the members' accounts. MixedLifeTest runs it at a live cluster. */
final class MigrationCheckTest {
    @Test
    void oursBesideOneRecentReleasePass() {
        assertEquals(List.of(), obstacles(of("3.5.34"), of("3.5.37"), of(EtcdRelease.VERSION)));
    }

    @Test
    void eachObstacleNamesTheNextStep() {
        says("upgrade it to 3.6.14", of("3.6.5"));
        says("only 3.5 to 3.7", of("3.4.23"));
        says("only 3.5 to 3.7", of("3.8.0-alpha.0"));
        says("finish the upgrade", of("3.5.37"), of("3.6.17"));
        says("restore the majority", of("3.6.17").setLeader(0));
        says("alarm disarm", of("3.6.17").addErrors("memberID:1 alarm:NOSPACE "));
        says(
                "downgrade cancel",
                of("3.6.17").setDowngradeInfo(DowngradeInfo.newBuilder().setEnabled(true)));
    }

    @Test
    void peerUrlThatOnlyEtcdReachesIsAnObstacle() {
        assertTrue(MigrationCheck.ofPeerUrl("https://etcd-1.example:2380").isEmpty());
        assertTrue(MigrationCheck.ofPeerUrl("http://[::1]:2380").isEmpty());
        assertTrue(MigrationCheck.ofPeerUrl("http://etcd_1:2380").isEmpty());
        assertTrue(MigrationCheck.ofPeerUrl("unix://etcd:2380").isPresent());
    }

    private static void says(String step, StatusResponse.Builder... members) {
        List<String> found = obstacles(members);
        assertTrue(found.size() == 1 && found.getFirst().contains(step), found::toString);
    }

    private static StatusResponse.Builder of(String release) {
        return StatusResponse.newBuilder().setVersion(release).setLeader(1);
    }

    private static List<String> obstacles(StatusResponse.Builder... members) {
        return MigrationCheck.obstacles(
                Stream.of(members)
                        .map(status -> new MigrationCheck.Seen("m", "", status.build()))
                        .toList());
    }
}
