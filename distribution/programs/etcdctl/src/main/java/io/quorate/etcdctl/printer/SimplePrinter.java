package io.quorate.etcdctl.printer;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.GoFormat;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.AuthRoleGetResponse;
import io.quorate.api.proto.AuthRoleListResponse;
import io.quorate.api.proto.AuthStatusResponse;
import io.quorate.api.proto.AuthUserGetResponse;
import io.quorate.api.proto.AuthUserListResponse;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.DowngradeResponse;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseStatus;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.MemberAddResponse;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.MemberPromoteResponse;
import io.quorate.api.proto.MemberRemoveResponse;
import io.quorate.api.proto.MemberUpdateResponse;
import io.quorate.api.proto.MoveLeaderResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.ResponseOp;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.auth.Permission;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.util.KeyRanges;

import java.util.List;

/** Implements {@code -w simple}, the default human-readable format. */
final class SimplePrinter extends Printer {
    private static final String ROOT = "root";
    private static final String ALL_KEYS = "\t[, <open ended>";

    private final boolean hex;

    SimplePrinter(Terminal terminal, boolean hex) {
        super(terminal);
        this.hex = hex;
    }

    @Override
    public boolean isSimple() {
        return true;
    }

    @Override
    void printDefault(Message response) {
        throw new IllegalStateException("the simple format cannot print " + response.getClass());
    }

    private void line(String line) {
        terminal.println(line);
    }

    // ---- keys

    private void keyValue(KeyValue kv) {
        bytes(kv.getKey());
        bytes(kv.getValue());
    }

    private void bytes(ByteString bytes) {
        if (hex) {
            line(hex(bytes));
        } else {
            terminal.print(bytes.toByteArray());
            terminal.print("\n");
        }
    }

    /** Formats bytes as {@code \x66\x6f\x6f}. */
    static String hex(ByteString bytes) {
        StringBuilder text = new StringBuilder(bytes.size() * 4);
        for (byte b : bytes) {
            text.append("\\x");
            text.append(Character.forDigit(b >> 4 & 15, 16)).append(Character.forDigit(b & 15, 16));
        }
        return text.toString();
    }

    @Override
    public void put(PutResponse response) {
        line("OK");
        if (response.hasPrevKv()) keyValue(response.getPrevKv());
    }

    @Override
    public void get(RangeResponse response) {
        for (KeyValue kv : response.getKvsList()) keyValue(kv);
    }

    @Override
    public void getValuesOnly(RangeResponse response) {
        for (KeyValue kv : response.getKvsList()) bytes(kv.getValue());
    }

    @Override
    public void delete(DeleteRangeResponse response) {
        line(String.valueOf(response.getDeleted()));
        for (KeyValue kv : response.getPrevKvsList()) keyValue(kv);
    }

    @Override
    public void txn(TxnResponse response) {
        line(response.getSucceeded() ? "SUCCESS" : "FAILURE");
        for (ResponseOp operation : response.getResponsesList()) {
            line("");
            switch (operation.getResponseCase()) {
                case RESPONSE_PUT -> put(operation.getResponsePut());
                case RESPONSE_RANGE -> get(operation.getResponseRange());
                case RESPONSE_DELETE_RANGE -> delete(operation.getResponseDeleteRange());
                case RESPONSE_TXN, RESPONSE_NOT_SET -> line("unexpected response " + operation);
            }
        }
    }

    @Override
    public void watch(WatchResponse response) {
        for (Event event : response.getEventsList()) {
            line(event.getType().name());
            if (event.hasPrevKv()) keyValue(event.getPrevKv());
            keyValue(event.getKv());
        }
    }

    // ---- leases

    @Override
    public void grant(LeaseGrantResponse response) {
        line(lease(response.getID()) + " granted with TTL(" + response.getTTL() + "s)");
    }

    private static String lease(long id) {
        return "lease " + GoFormat.hex16(id);
    }

    @Override
    public void revoke(long id, LeaseRevokeResponse response) {
        line(lease(id) + " revoked");
    }

    @Override
    public void keepAlive(LeaseKeepAliveResponse response) {
        line(lease(response.getID()) + " keepalived with TTL(" + response.getTTL() + ")");
    }

    @Override
    public void timeToLive(LeaseTimeToLiveResponse response, boolean keys) {
        String lease = lease(response.getID());
        if (response.getGrantedTTL() == 0 && response.getTTL() == -1) {
            line(lease + " already expired");
            return;
        }
        StringBuilder text = new StringBuilder(lease);
        text.append(" granted with TTL(").append(response.getGrantedTTL());
        text.append("s), remaining(").append(response.getTTL()).append("s)");
        if (keys) {
            List<String> names =
                    response.getKeysList().stream().map(KeyRanges::toByteString).toList();
            text.append(", attached keys([").append(String.join(" ", names)).append("])");
        }
        line(text.toString());
    }

    @Override
    public void leases(LeaseLeasesResponse response) {
        line("found " + response.getLeasesCount() + " leases");
        for (LeaseStatus lease : response.getLeasesList()) line(GoFormat.hex16(lease.getID()));
    }

    // ---- members

    @Override
    public void memberList(MemberListResponse response) {
        rows(TableRows.members(response));
    }

    private void rows(List<List<String>> rows) {
        for (List<String> row : rows) line(String.join(", ", row));
    }

    @Override
    public void memberAdd(MemberAddResponse response) {
        String learner = response.getMember().getIsLearner() ? " as learner" : "";
        line(
                member(response.getMember().getID())
                        + " added"
                        + learner
                        + " to"
                        + cluster(response.getHeader()));
    }

    private static String member(long id) {
        return "Member " + padId(id);
    }

    private static String cluster(ResponseHeader header) {
        return " cluster " + padId(header.getClusterId());
    }

    /** Formats an ID in hexadecimal, left-padded with spaces to 16 characters. */
    private static String padId(long id) {
        String digits = Long.toHexString(id);
        return " ".repeat(16 - digits.length()) + digits;
    }

    @Override
    public void memberRemove(long id, MemberRemoveResponse response) {
        line(member(id) + " removed from" + cluster(response.getHeader()));
    }

    @Override
    public void memberUpdate(long id, MemberUpdateResponse response) {
        line(member(id) + " updated in" + cluster(response.getHeader()));
    }

    @Override
    public void memberPromote(long id, MemberPromoteResponse response) {
        line(member(id) + " promoted in" + cluster(response.getHeader()));
    }

    @Override
    public void health(List<EndpointResults.Health> endpoints) {
        for (EndpointResults.Health health : endpoints) {
            if (health.error().isEmpty()) {
                line(
                        health.endpoint()
                                + " is healthy: successfully committed proposal: took = "
                                + health.took());
            } else {
                terminal.printlnErr(
                        health.endpoint()
                                + " is unhealthy: failed to commit proposal: "
                                + health.error());
            }
        }
    }

    @Override
    public void status(List<EndpointResults.Status> endpoints) {
        rows(TableRows.statuses(endpoints));
    }

    @Override
    public void hashKv(List<EndpointResults.HashKv> endpoints) {
        rows(TableRows.hashes(endpoints));
    }

    @Override
    public void moveLeader(long from, long to, MoveLeaderResponse response) {
        line(
                "Leadership transferred from "
                        + Long.toHexString(from)
                        + " to "
                        + Long.toHexString(to));
    }

    @Override
    public void downgrade(String action, DowngradeResponse response) {
        line("Downgrade " + action + " success, cluster version " + response.getVersion());
    }

    @Override
    public void alarm(AlarmResponse response) {
        for (AlarmMember alarm : response.getAlarmsList()) line(alarm(alarm));
    }

    /** Formats an alarm in protobuf text format, which omits zero fields. */
    private static String alarm(AlarmMember alarm) {
        String member =
                alarm.getMemberID() == 0
                        ? ""
                        : "memberID:" + Long.toUnsignedString(alarm.getMemberID());
        String kind = alarm.getAlarmValue() == 0 ? "" : "alarm:" + TableRows.alarmTypeName(alarm);
        return member + (member.isEmpty() || kind.isEmpty() ? "" : " ") + kind;
    }

    // ---- auth

    @Override
    public void authStatus(AuthStatusResponse response) {
        line("Authentication Status: " + response.getEnabled());
        line("AuthRevision: " + Long.toUnsignedString(response.getAuthRevision()));
    }

    @Override
    public void authChange(String message, Message response) {
        line(message);
    }

    @Override
    public void roleGet(String role, AuthRoleGetResponse response) {
        line("Role " + role);
        boolean root = role.equals(ROOT) && response.getPermCount() == 0;
        line("KV Read:");
        if (root) line(ALL_KEYS);
        permissions(response, Permission.Type.READ);
        line("KV Write:");
        if (root) line(ALL_KEYS);
        permissions(response, Permission.Type.WRITE);
    }

    private void permissions(AuthRoleGetResponse response, Permission.Type type) {
        for (Permission permission : response.getPermList()) {
            Permission.Type granted = permission.getPermType();
            if (granted == type || granted == Permission.Type.READWRITE) {
                line("\t" + range(permission));
            }
        }
    }

    private static String range(Permission permission) {
        String key = KeyRanges.toByteString(permission.getKey());
        ByteString end = permission.getRangeEnd();
        if (end.isEmpty()) return key;
        String range =
                end.equals(KeyRanges.ZERO)
                        ? "[" + key + ", <open ended>"
                        : "[" + key + ", " + KeyRanges.toByteString(end) + ")";
        boolean prefix = !key.isEmpty() && KeyRanges.prefixEnd(permission.getKey()).equals(end);
        return prefix ? range + " (prefix " + key + ")" : range;
    }

    @Override
    public void roleList(AuthRoleListResponse response) {
        for (String role : response.getRolesList()) line(ByteStrings.encodeUtf8(role));
    }

    @Override
    public void userGet(String user, AuthUserGetResponse response) {
        line("User: " + user);
        StringBuilder roles = new StringBuilder("Roles:");
        for (String role : response.getRolesList()) {
            roles.append(' ').append(ByteStrings.encodeUtf8(role));
        }
        line(roles.toString());
    }

    @Override
    public void userList(AuthUserListResponse response) {
        for (String user : response.getUsersList()) line(ByteStrings.encodeUtf8(user));
    }
}
