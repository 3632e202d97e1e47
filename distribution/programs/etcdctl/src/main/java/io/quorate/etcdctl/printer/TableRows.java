package io.quorate.etcdctl.printer;

import io.quorate.api.common.ByteSizes;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmType;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.StatusResponse;

import java.util.ArrayList;
import java.util.List;

/**
 * Builds the rows that the simple format joins with commas and the table format renders as a table.
 */
final class TableRows {
    static final List<String> MEMBER_HEADINGS =
            List.of("ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner");
    static final List<String> HEALTH_HEADINGS = List.of("endpoint", "health", "took", "error");
    static final List<String> STATUS_HEADINGS =
            List.of(
                    "endpoint",
                    "ID",
                    "version",
                    "storage version",
                    "db size",
                    "in use",
                    "percentage not in use",
                    "quota",
                    "is leader",
                    "is learner",
                    "raft term",
                    "raft index",
                    "raft applied index",
                    "errors",
                    "downgrade target version",
                    "downgrade enabled");
    static final List<String> HASH_HEADINGS = List.of("endpoint", "hash", "hash_revision");

    private TableRows() {}

    static List<List<String>> members(MemberListResponse response) {
        List<List<String>> rows = new ArrayList<>();
        for (Member member : response.getMembersList()) {
            rows.add(
                    List.of(
                            Long.toHexString(member.getID()),
                            member.getName().isEmpty() ? "unstarted" : "started",
                            Latin1Strings.encodeUtf8(member.getName()),
                            Latin1Strings.encodeUtf8(String.join(",", member.getPeerURLsList())),
                            Latin1Strings.encodeUtf8(String.join(",", member.getClientURLsList())),
                            String.valueOf(member.getIsLearner())));
        }
        return rows;
    }

    static List<List<String>> health(List<EndpointResults.Health> endpoints) {
        List<List<String>> rows = new ArrayList<>();
        for (EndpointResults.Health health : endpoints) {
            rows.add(
                    List.of(
                            health.endpoint(),
                            String.valueOf(health.healthy()),
                            health.took(),
                            health.error()));
        }
        return rows;
    }

    static List<List<String>> statuses(List<EndpointResults.Status> endpoints) {
        List<List<String>> rows = new ArrayList<>();
        for (EndpointResults.Status status : endpoints) {
            StatusResponse response = status.response();
            long memberId = response.getHeader().getMemberId();
            rows.add(
                    List.of(
                            status.endpoint(),
                            Long.toHexString(memberId),
                            response.getVersion(),
                            response.getStorageVersion(),
                            ByteSizes.format(response.getDbSize()),
                            ByteSizes.format(response.getDbSizeInUse()),
                            percentNotInUse(response) + "%",
                            ByteSizes.format(response.getDbSizeQuota()),
                            String.valueOf(response.getLeader() == memberId),
                            String.valueOf(response.getIsLearner()),
                            Long.toUnsignedString(response.getRaftTerm()),
                            Long.toUnsignedString(response.getRaftIndex()),
                            Long.toUnsignedString(response.getRaftAppliedIndex()),
                            Latin1Strings.encodeUtf8(String.join(", ", response.getErrorsList())),
                            response.getDowngradeInfo().getTargetVersion(),
                            String.valueOf(response.getDowngradeInfo().getEnabled())));
        }
        return rows;
    }

    /**
     * Returns the unused share of the database in percent, or 0 if the member reports no size, as
     * before etcd 3.4.
     */
    private static long percentNotInUse(StatusResponse response) {
        return response.getDbSize() == 0
                ? 0
                : 100 - response.getDbSizeInUse() * 100 / response.getDbSize();
    }

    static List<List<String>> hashes(List<EndpointResults.HashKv> endpoints) {
        List<List<String>> rows = new ArrayList<>();
        for (EndpointResults.HashKv hash : endpoints) {
            rows.add(
                    List.of(
                            hash.endpoint(),
                            Integer.toUnsignedString(hash.response().getHash()),
                            String.valueOf(hash.response().getHashRevision())));
        }
        return rows;
    }

    /** Returns the name of the alarm's type or, as Go does, the number of an unknown type. */
    static String alarmTypeName(AlarmMember alarm) {
        return alarm.getAlarm() == AlarmType.UNRECOGNIZED
                ? Integer.toString(alarm.getAlarmValue())
                : alarm.getAlarm().name();
    }
}
