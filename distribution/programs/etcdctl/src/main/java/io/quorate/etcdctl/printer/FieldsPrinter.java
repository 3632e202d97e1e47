package io.quorate.etcdctl.printer;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.GoFormat;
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
    private static final String HEADER_FIELD = "header";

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
        throw unsupported("fields");
    }

    // ---- fields

    private void raw(String name, String value) {
        terminal.println("\"" + name + "\" : " + value);
    }

    private void number(String name, long value) {
        raw(name, String.valueOf(value));
    }

    private void unsigned(String name, long value) {
        raw(name, Long.toUnsignedString(value));
    }

    private void quoted(String name, String bytes) {
        raw(name, GoFormat.quote(bytes));
    }

    private void quoted(String name, ByteString bytes) {
        quoted(name, KeyRanges.toByteString(bytes));
    }

    private void id(String name, long id) {
        raw(name, hex ? Long.toHexString(id) : Long.toUnsignedString(id));
    }

    private void lease(String name, long id) {
        raw(name, hex ? GoFormat.hex16(id) : String.valueOf(id));
    }

    private void blankLine() {
        terminal.println("");
    }

    private void header(ResponseHeader header) {
        id("ClusterID", header.getClusterId());
        id("MemberID", header.getMemberId());
        if (header.getRevision() > 0) number("Revision", header.getRevision());
        unsigned("RaftTerm", header.getRaftTerm());
    }

    // ---- keys

    private void keyValue(String prefix, KeyValue kv) {
        quoted(prefix + "Key", kv.getKey());
        number(prefix + "CreateRevision", kv.getCreateRevision());
        number(prefix + "ModRevision", kv.getModRevision());
        number(prefix + "Version", kv.getVersion());
        quoted(prefix + "Value", kv.getValue());
        lease(prefix + "Lease", kv.getLease());
    }

    @Override
    public void put(PutResponse response) {
        header(response.getHeader());
        if (response.hasPrevKv()) keyValue("Prev", response.getPrevKv());
    }

    @Override
    public void get(RangeResponse response) {
        header(response.getHeader());
        for (KeyValue kv : response.getKvsList()) keyValue("", kv);
        raw("More", String.valueOf(response.getMore()));
        number("Count", response.getCount());
    }

    @Override
    public void delete(DeleteRangeResponse response) {
        header(response.getHeader());
        number("Deleted", response.getDeleted());
        for (KeyValue kv : response.getPrevKvsList()) keyValue("Prev", kv);
    }

    @Override
    public void txn(TxnResponse response) {
        header(response.getHeader());
        raw("Succeeded", String.valueOf(response.getSucceeded()));
        for (ResponseOp operation : response.getResponsesList()) {
            switch (operation.getResponseCase()) {
                case RESPONSE_PUT -> put(operation.getResponsePut());
                case RESPONSE_RANGE -> get(operation.getResponseRange());
                case RESPONSE_DELETE_RANGE -> delete(operation.getResponseDeleteRange());
                case RESPONSE_TXN, RESPONSE_NOT_SET ->
                        quoted("Unknown", ByteStrings.encodeUtf8(operation.toString()));
            }
        }
    }

    @Override
    public void watch(WatchResponse response) {
        header(response.getHeader());
        for (Event event : response.getEventsList()) {
            raw("Type", event.getType().name());
            if (event.hasPrevKv()) keyValue("Prev", event.getPrevKv());
            keyValue("", event.getKv());
        }
    }

    // ---- leases

    @Override
    public void grant(LeaseGrantResponse response) {
        header(response.getHeader());
        lease("ID", response.getID());
        number("TTL", response.getTTL());
    }

    @Override
    public void revoke(long id, LeaseRevokeResponse response) {
        header(response.getHeader());
    }

    @Override
    public void keepAlive(LeaseKeepAliveResponse response) {
        header(response.getHeader());
        lease("ID", response.getID());
        number("TTL", response.getTTL());
    }

    @Override
    public void timeToLive(LeaseTimeToLiveResponse response, boolean keys) {
        header(response.getHeader());
        lease("ID", response.getID());
        number("TTL", response.getTTL());
        number("GrantedTTL", response.getGrantedTTL());
        for (ByteString key : response.getKeysList()) quoted("Key", key);
    }

    @Override
    public void leases(LeaseLeasesResponse response) {
        header(response.getHeader());
        for (LeaseStatus lease : response.getLeasesList()) lease("ID", lease.getID());
    }

    // ---- members

    @Override
    public void memberList(MemberListResponse response) {
        header(response.getHeader());
        for (Member member : response.getMembersList()) {
            id("ID", member.getID());
            quoted("Name", ByteStrings.encodeUtf8(member.getName()));
            for (String url : member.getPeerURLsList()) {
                quoted("PeerURL", ByteStrings.encodeUtf8(url));
            }
            for (String url : member.getClientURLsList()) {
                quoted("ClientURL", ByteStrings.encodeUtf8(url));
            }
            raw("IsLearner", String.valueOf(member.getIsLearner()));
            blankLine();
        }
    }

    @Override
    public void health(List<EndpointResults.Health> endpoints) {
        for (EndpointResults.Health health : endpoints) {
            quoted("Endpoint", health.endpoint());
            raw("Health", String.valueOf(health.healthy()));
            raw("Took", health.took());
            raw("Error", health.error());
            blankLine();
        }
    }

    @Override
    public void status(List<EndpointResults.Status> endpoints) {
        for (EndpointResults.Status status : endpoints) {
            StatusResponse response = status.response();
            header(response.getHeader());
            quoted("Version", response.getVersion());
            quoted("StorageVersion", response.getStorageVersion());
            number("DBSize", response.getDbSize());
            number("DBSizeInUse", response.getDbSizeInUse());
            number("DBSizeQuota", response.getDbSizeQuota());
            unsigned("Leader", response.getLeader());
            raw("IsLearner", String.valueOf(response.getIsLearner()));
            unsigned("RaftIndex", response.getRaftIndex());
            unsigned("RaftAppliedIndex", response.getRaftAppliedIndex());
            raw(
                    "Errors",
                    "[" + ByteStrings.encodeUtf8(String.join(" ", response.getErrorsList())) + "]");
            quoted("Endpoint", status.endpoint());
            quoted("DowngradeTargetVersion", response.getDowngradeInfo().getTargetVersion());
            raw("DowngradeEnabled", String.valueOf(response.getDowngradeInfo().getEnabled()));
            blankLine();
        }
    }

    @Override
    public void hashKv(List<EndpointResults.HashKv> endpoints) {
        for (EndpointResults.HashKv hash : endpoints) {
            header(hash.response().getHeader());
            quoted("Endpoint", hash.endpoint());
            raw("Hash", Integer.toUnsignedString(hash.response().getHash()));
            number("HashRevision", hash.response().getHashRevision());
            blankLine();
        }
    }

    @Override
    public void alarm(AlarmResponse response) {
        header(response.getHeader());
        for (AlarmMember alarm : response.getAlarmsList()) {
            id("MemberID", alarm.getMemberID());
            raw("AlarmType", TableRows.alarmTypeName(alarm));
            blankLine();
        }
    }

    // ---- auth

    /** Prints only the response header. */
    @Override
    public void authChange(String message, Message response) {
        var field = response.getDescriptorForType().findFieldByName(HEADER_FIELD);
        header((ResponseHeader) response.getField(field));
    }

    @Override
    public void roleGet(String role, AuthRoleGetResponse response) {
        header(response.getHeader());
        for (Permission permission : response.getPermList()) {
            // etcdctl prints two spaces here.
            raw("PermType", " " + permission.getPermType().name());
            quoted("Key", permission.getKey());
            quoted("RangeEnd", permission.getRangeEnd());
        }
    }

    @Override
    public void roleList(AuthRoleListResponse response) {
        header(response.getHeader());
        StringBuilder roles = new StringBuilder("\"Roles\" :");
        for (String role : response.getRolesList()) {
            roles.append(' ').append(GoFormat.quote(ByteStrings.encodeUtf8(role)));
        }
        terminal.println(roles.toString());
    }
}
