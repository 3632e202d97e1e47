package io.quorate.etcdctl.printer;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import io.quorate.api.client.Keys;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.Latin1Strings;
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
    private static final String ROOT_ROLE = "root";
    private static final String ALL_KEYS_LINE = "\t[, <open ended>";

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

    private void println(String line) {
        terminal.println(line);
    }

    // ---- keys

    private void printKeyValue(KeyValue kv) {
        printBytes(kv.getKey());
        printBytes(kv.getValue());
    }

    private void printBytes(ByteString bytes) {
        if (hex) {
            println(formatHex(bytes));
        } else {
            terminal.print(bytes.toByteArray());
            terminal.print("\n");
        }
    }

    /** Formats bytes as {@code \x66\x6f\x6f}. */
    static String formatHex(ByteString bytes) {
        StringBuilder text = new StringBuilder(bytes.size() * 4);
        for (byte b : bytes) {
            text.append("\\x");
            text.append(Character.forDigit(b >> 4 & 15, 16)).append(Character.forDigit(b & 15, 16));
        }
        return text.toString();
    }

    @Override
    public void put(PutResponse response) {
        println("OK");
        if (response.hasPrevKv()) printKeyValue(response.getPrevKv());
    }

    @Override
    public void get(RangeResponse response) {
        for (KeyValue kv : response.getKvsList()) printKeyValue(kv);
    }

    @Override
    public void getValuesOnly(RangeResponse response) {
        for (KeyValue kv : response.getKvsList()) printBytes(kv.getValue());
    }

    @Override
    public void delete(DeleteRangeResponse response) {
        println(String.valueOf(response.getDeleted()));
        for (KeyValue kv : response.getPrevKvsList()) printKeyValue(kv);
    }

    @Override
    public void txn(TxnResponse response) {
        println(response.getSucceeded() ? "SUCCESS" : "FAILURE");
        for (ResponseOp operation : response.getResponsesList()) {
            println("");
            switch (operation.getResponseCase()) {
                case RESPONSE_PUT -> put(operation.getResponsePut());
                case RESPONSE_RANGE -> get(operation.getResponseRange());
                case RESPONSE_DELETE_RANGE -> delete(operation.getResponseDeleteRange());
                case RESPONSE_TXN, RESPONSE_NOT_SET -> println("unexpected response " + operation);
            }
        }
    }

    @Override
    public void watch(WatchResponse response) {
        for (Event event : response.getEventsList()) {
            println(event.getType().name());
            if (event.hasPrevKv()) printKeyValue(event.getPrevKv());
            printKeyValue(event.getKv());
        }
    }

    // ---- leases

    @Override
    public void grant(LeaseGrantResponse response) {
        println(leaseLabel(response.getID()) + " granted with TTL(" + response.getTTL() + "s)");
    }

    private static String leaseLabel(long id) {
        return "lease " + GoFormat.hex16(id);
    }

    @Override
    public void revoke(long id, LeaseRevokeResponse response) {
        println(leaseLabel(id) + " revoked");
    }

    @Override
    public void keepAlive(LeaseKeepAliveResponse response) {
        println(leaseLabel(response.getID()) + " keepalived with TTL(" + response.getTTL() + ")");
    }

    @Override
    public void timeToLive(LeaseTimeToLiveResponse response, boolean includeKeys) {
        String lease = leaseLabel(response.getID());
        if (response.getGrantedTTL() == 0 && response.getTTL() == -1) {
            println(lease + " already expired");
            return;
        }
        StringBuilder text = new StringBuilder(lease);
        text.append(" granted with TTL(").append(response.getGrantedTTL());
        text.append("s), remaining(").append(response.getTTL()).append("s)");
        if (includeKeys) {
            List<String> names = response.getKeysList().stream().map(KeyRanges::toLatin1).toList();
            text.append(", attached keys([").append(String.join(" ", names)).append("])");
        }
        println(text.toString());
    }

    @Override
    public void leases(LeaseLeasesResponse response) {
        println("found " + response.getLeasesCount() + " leases");
        for (LeaseStatus lease : response.getLeasesList()) println(GoFormat.hex16(lease.getID()));
    }

    // ---- members

    @Override
    public void memberList(MemberListResponse response) {
        printRows(TableRows.members(response));
    }

    private void printRows(List<List<String>> rows) {
        for (List<String> row : rows) println(String.join(", ", row));
    }

    @Override
    public void memberAdd(MemberAddResponse response) {
        String learnerSuffix = response.getMember().getIsLearner() ? " as learner" : "";
        println(
                memberLabel(response.getMember().getID())
                        + " added"
                        + learnerSuffix
                        + " to"
                        + clusterLabel(response.getHeader()));
    }

    private static String memberLabel(long id) {
        return "Member " + formatPaddedId(id);
    }

    private static String clusterLabel(ResponseHeader header) {
        return " cluster " + formatPaddedId(header.getClusterId());
    }

    /** Formats an ID in hexadecimal, left-padded with spaces to 16 characters. */
    private static String formatPaddedId(long id) {
        String digits = Long.toHexString(id);
        return " ".repeat(16 - digits.length()) + digits;
    }

    @Override
    public void memberRemove(long id, MemberRemoveResponse response) {
        println(memberLabel(id) + " removed from" + clusterLabel(response.getHeader()));
    }

    @Override
    public void memberUpdate(long id, MemberUpdateResponse response) {
        println(memberLabel(id) + " updated in" + clusterLabel(response.getHeader()));
    }

    @Override
    public void memberPromote(long id, MemberPromoteResponse response) {
        println(memberLabel(id) + " promoted in" + clusterLabel(response.getHeader()));
    }

    @Override
    public void health(List<EndpointResults.Health> endpoints) {
        for (EndpointResults.Health health : endpoints) {
            if (health.error().isEmpty()) {
                println(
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
        printRows(TableRows.statuses(endpoints));
    }

    @Override
    public void hashKv(List<EndpointResults.HashKv> endpoints) {
        printRows(TableRows.hashes(endpoints));
    }

    @Override
    public void moveLeader(long oldLeaderId, long newLeaderId, MoveLeaderResponse response) {
        println(
                "Leadership transferred from "
                        + Long.toHexString(oldLeaderId)
                        + " to "
                        + Long.toHexString(newLeaderId));
    }

    @Override
    public void downgrade(String action, DowngradeResponse response) {
        println("Downgrade " + action + " success, cluster version " + response.getVersion());
    }

    @Override
    public void alarm(AlarmResponse response) {
        for (AlarmMember alarm : response.getAlarmsList()) println(formatAlarm(alarm));
    }

    /** Formats an alarm in protobuf text format, which omits zero fields. */
    private static String formatAlarm(AlarmMember alarm) {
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
        println("Authentication Status: " + response.getEnabled());
        println("AuthRevision: " + Long.toUnsignedString(response.getAuthRevision()));
    }

    @Override
    public void authChange(String message, Message response) {
        println(message);
    }

    @Override
    public void roleGet(String role, AuthRoleGetResponse response) {
        println("Role " + role);
        boolean isRootRole = role.equals(ROOT_ROLE) && response.getPermCount() == 0;
        println("KV Read:");
        if (isRootRole) println(ALL_KEYS_LINE);
        printPermissions(response, Permission.Type.READ);
        println("KV Write:");
        if (isRootRole) println(ALL_KEYS_LINE);
        printPermissions(response, Permission.Type.WRITE);
    }

    private void printPermissions(AuthRoleGetResponse response, Permission.Type type) {
        for (Permission permission : response.getPermList()) {
            Permission.Type grantedType = permission.getPermType();
            if (grantedType == type || grantedType == Permission.Type.READWRITE) {
                println("\t" + formatRange(permission));
            }
        }
    }

    private static String formatRange(Permission permission) {
        String key = KeyRanges.toLatin1(permission.getKey());
        ByteString end = permission.getRangeEnd();
        if (end.isEmpty()) return key;
        String range =
                end.equals(KeyRanges.ZERO)
                        ? "[" + key + ", <open ended>"
                        : "[" + key + ", " + KeyRanges.toLatin1(end) + ")";
        boolean isPrefix = !key.isEmpty() && Keys.prefixEnd(permission.getKey()).equals(end);
        return isPrefix ? range + " (prefix " + key + ")" : range;
    }

    @Override
    public void roleList(AuthRoleListResponse response) {
        for (String role : response.getRolesList()) println(Latin1Strings.encodeUtf8(role));
    }

    @Override
    public void userGet(String user, AuthUserGetResponse response) {
        println("User: " + user);
        StringBuilder roles = new StringBuilder("Roles:");
        for (String role : response.getRolesList()) {
            roles.append(' ').append(Latin1Strings.encodeUtf8(role));
        }
        println(roles.toString());
    }

    @Override
    public void userList(AuthUserListResponse response) {
        for (String user : response.getUsersList()) println(Latin1Strings.encodeUtf8(user));
    }
}
