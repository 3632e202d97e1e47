package io.quorate.etcdctl.printer;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.AuthRoleGetResponse;
import io.quorate.api.proto.AuthRoleListResponse;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseStatus;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.ResponseOp;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.auth.Permission;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.util.KeyRanges;

import java.util.List;

/** Implements {@code -w fields}: one {@code "Name" : value} line per field. */
final class FieldsPrinter extends Printer {
    private static final String HEADER_FIELD_NAME = "header";

    private final boolean hex;

    FieldsPrinter(Terminal terminal, boolean hex) {
        super(terminal);
        this.hex = hex;
    }

    @Override
    public boolean isFields() {
        return true;
    }

    @Override
    void printDefault(Message response) {
        throw unsupportedFormatError("fields");
    }

    // ---- fields

    private void printRaw(String name, String value) {
        terminal.println("\"" + name + "\" : " + value);
    }

    private void printNumber(String name, long value) {
        printRaw(name, String.valueOf(value));
    }

    private void printUnsigned(String name, long value) {
        printRaw(name, Long.toUnsignedString(value));
    }

    private void printQuoted(String name, String bytes) {
        printRaw(name, GoFormat.quote(bytes));
    }

    private void printQuoted(String name, ByteString bytes) {
        printQuoted(name, KeyRanges.toLatin1(bytes));
    }

    private void printId(String name, long id) {
        printRaw(name, hex ? Long.toHexString(id) : Long.toUnsignedString(id));
    }

    private void printLeaseId(String name, long id) {
        printRaw(name, hex ? GoFormat.hex16(id) : String.valueOf(id));
    }

    private void printBlankLine() {
        terminal.println("");
    }

    private void printHeader(ResponseHeader header) {
        printId("ClusterID", header.getClusterId());
        printId("MemberID", header.getMemberId());
        if (header.getRevision() > 0) printNumber("Revision", header.getRevision());
        printUnsigned("RaftTerm", header.getRaftTerm());
    }

    // ---- keys

    private void printKeyValue(String prefix, KeyValue kv) {
        printQuoted(prefix + "Key", kv.getKey());
        printNumber(prefix + "CreateRevision", kv.getCreateRevision());
        printNumber(prefix + "ModRevision", kv.getModRevision());
        printNumber(prefix + "Version", kv.getVersion());
        printQuoted(prefix + "Value", kv.getValue());
        printLeaseId(prefix + "Lease", kv.getLease());
    }

    @Override
    public void put(PutResponse response) {
        printHeader(response.getHeader());
        if (response.hasPrevKv()) printKeyValue("Prev", response.getPrevKv());
    }

    @Override
    public void get(RangeResponse response) {
        printHeader(response.getHeader());
        for (KeyValue kv : response.getKvsList()) printKeyValue("", kv);
        printRaw("More", String.valueOf(response.getMore()));
        printNumber("Count", response.getCount());
    }

    @Override
    public void delete(DeleteRangeResponse response) {
        printHeader(response.getHeader());
        printNumber("Deleted", response.getDeleted());
        for (KeyValue kv : response.getPrevKvsList()) printKeyValue("Prev", kv);
    }

    @Override
    public void txn(TxnResponse response) {
        printHeader(response.getHeader());
        printRaw("Succeeded", String.valueOf(response.getSucceeded()));
        for (ResponseOp operation : response.getResponsesList()) {
            switch (operation.getResponseCase()) {
                case RESPONSE_PUT -> put(operation.getResponsePut());
                case RESPONSE_RANGE -> get(operation.getResponseRange());
                case RESPONSE_DELETE_RANGE -> delete(operation.getResponseDeleteRange());
                case RESPONSE_TXN, RESPONSE_NOT_SET ->
                        printQuoted("Unknown", Latin1Strings.encodeUtf8(operation.toString()));
            }
        }
    }

    @Override
    public void watch(WatchResponse response) {
        printHeader(response.getHeader());
        for (Event event : response.getEventsList()) {
            printRaw("Type", event.getType().name());
            if (event.hasPrevKv()) printKeyValue("Prev", event.getPrevKv());
            printKeyValue("", event.getKv());
        }
    }

    // ---- leases

    @Override
    public void grant(LeaseGrantResponse response) {
        printHeader(response.getHeader());
        printLeaseId("ID", response.getID());
        printNumber("TTL", response.getTTL());
    }

    @Override
    public void revoke(long id, LeaseRevokeResponse response) {
        printHeader(response.getHeader());
    }

    @Override
    public void keepAlive(LeaseKeepAliveResponse response) {
        printHeader(response.getHeader());
        printLeaseId("ID", response.getID());
        printNumber("TTL", response.getTTL());
    }

    @Override
    public void timeToLive(LeaseTimeToLiveResponse response, boolean includeKeys) {
        printHeader(response.getHeader());
        printLeaseId("ID", response.getID());
        printNumber("TTL", response.getTTL());
        printNumber("GrantedTTL", response.getGrantedTTL());
        for (ByteString key : response.getKeysList()) printQuoted("Key", key);
    }

    @Override
    public void leases(LeaseLeasesResponse response) {
        printHeader(response.getHeader());
        for (LeaseStatus lease : response.getLeasesList()) printLeaseId("ID", lease.getID());
    }

    // ---- members

    @Override
    public void memberList(MemberListResponse response) {
        printHeader(response.getHeader());
        for (Member member : response.getMembersList()) {
            printId("ID", member.getID());
            printQuoted("Name", Latin1Strings.encodeUtf8(member.getName()));
            for (String url : member.getPeerURLsList()) {
                printQuoted("PeerURL", Latin1Strings.encodeUtf8(url));
            }
            for (String url : member.getClientURLsList()) {
                printQuoted("ClientURL", Latin1Strings.encodeUtf8(url));
            }
            printRaw("IsLearner", String.valueOf(member.getIsLearner()));
            printBlankLine();
        }
    }

    @Override
    public void health(List<EndpointResults.Health> endpoints) {
        for (EndpointResults.Health health : endpoints) {
            printQuoted("Endpoint", health.endpoint());
            printRaw("Health", String.valueOf(health.healthy()));
            printRaw("Took", health.took());
            printRaw("Error", health.error());
            printBlankLine();
        }
    }

    @Override
    public void status(List<EndpointResults.Status> endpoints) {
        for (EndpointResults.Status status : endpoints) {
            StatusResponse response = status.response();
            printHeader(response.getHeader());
            printQuoted("Version", response.getVersion());
            printQuoted("StorageVersion", response.getStorageVersion());
            printNumber("DBSize", response.getDbSize());
            printNumber("DBSizeInUse", response.getDbSizeInUse());
            printNumber("DBSizeQuota", response.getDbSizeQuota());
            printUnsigned("Leader", response.getLeader());
            printRaw("IsLearner", String.valueOf(response.getIsLearner()));
            printUnsigned("RaftIndex", response.getRaftIndex());
            printUnsigned("RaftAppliedIndex", response.getRaftAppliedIndex());
            printRaw(
                    "Errors",
                    "["
                            + Latin1Strings.encodeUtf8(String.join(" ", response.getErrorsList()))
                            + "]");
            printQuoted("Endpoint", status.endpoint());
            printQuoted("DowngradeTargetVersion", response.getDowngradeInfo().getTargetVersion());
            printRaw("DowngradeEnabled", String.valueOf(response.getDowngradeInfo().getEnabled()));
            printBlankLine();
        }
    }

    @Override
    public void hashKv(List<EndpointResults.HashKv> endpoints) {
        for (EndpointResults.HashKv hash : endpoints) {
            printHeader(hash.response().getHeader());
            printQuoted("Endpoint", hash.endpoint());
            printRaw("Hash", Integer.toUnsignedString(hash.response().getHash()));
            printNumber("HashRevision", hash.response().getHashRevision());
            printBlankLine();
        }
    }

    @Override
    public void alarm(AlarmResponse response) {
        printHeader(response.getHeader());
        for (AlarmMember alarm : response.getAlarmsList()) {
            printId("MemberID", alarm.getMemberID());
            printRaw("AlarmType", TableRows.alarmTypeName(alarm));
            printBlankLine();
        }
    }

    // ---- auth

    /** Prints only the response header. */
    @Override
    public void authChange(String message, Message response) {
        var field = response.getDescriptorForType().findFieldByName(HEADER_FIELD_NAME);
        printHeader((ResponseHeader) response.getField(field));
    }

    @Override
    public void roleGet(String role, AuthRoleGetResponse response) {
        printHeader(response.getHeader());
        for (Permission permission : response.getPermList()) {
            // etcdctl prints two spaces here.
            printRaw("PermType", " " + permission.getPermType().name());
            printQuoted("Key", permission.getKey());
            printQuoted("RangeEnd", permission.getRangeEnd());
        }
    }

    @Override
    public void roleList(AuthRoleListResponse response) {
        printHeader(response.getHeader());
        StringBuilder roles = new StringBuilder("\"Roles\" :");
        for (String role : response.getRolesList()) {
            roles.append(' ').append(GoFormat.quote(Latin1Strings.encodeUtf8(role)));
        }
        terminal.println(roles.toString());
    }
}
