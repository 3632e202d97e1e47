package io.quorate.etcdctl.printer;

import com.google.protobuf.Message;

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
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.MemberAddResponse;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.MemberPromoteResponse;
import io.quorate.api.proto.MemberRemoveResponse;
import io.quorate.api.proto.MemberUpdateResponse;
import io.quorate.api.proto.MoveLeaderResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchResponse;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import java.util.List;

/**
 * Prints responses in one output format. Responses for which a format has no specific layout go to
 * {@link #printDefault}.
 */
public abstract class Printer {
    final Terminal terminal;

    Printer(Terminal terminal) {
        this.terminal = terminal;
    }

    /**
     * Returns the printer for a format.
     *
     * @param hex whether to print IDs in hexadecimal, and in the simple format also keys and values
     * @throws ExitException with code 4 if the format is unknown
     */
    public static Printer of(String format, boolean hex, Terminal terminal) {
        return switch (format) {
            case "simple" -> new SimplePrinter(terminal, hex);
            case "fields" -> new FieldsPrinter(terminal, hex);
            case "json" -> new JsonPrinter(terminal, hex);
            case "protobuf" -> new ProtobufPrinter(terminal);
            case "table" -> new TablePrinter(terminal);
            default ->
                    throw new ExitException(ExitException.BAD_FEATURE, "unsupported output format");
        };
    }

    /** Prints a response in the format's generic layout, or fails if the format has none. */
    abstract void printDefault(Message response);

    static ExitException unsupportedFormatError(String format) {
        return new ExitException(
                ExitException.BAD_FEATURE, format + " not supported as output format");
    }

    /** Returns whether this is the human-readable format, to which commands may add extra lines. */
    public boolean isSimple() {
        return false;
    }

    public boolean isFields() {
        return false;
    }

    // ---- keys

    public void put(PutResponse response) {
        printDefault(response);
    }

    public void get(RangeResponse response) {
        printDefault(response);
    }

    /** Prints only the values. Only the simple format supports this. */
    public void getValuesOnly(RangeResponse response) {
        throw ExitException.badArguments("print-value-only is only for `--write-out=simple`");
    }

    public void delete(DeleteRangeResponse response) {
        printDefault(response);
    }

    public void txn(TxnResponse response) {
        printDefault(response);
    }

    public void watch(WatchResponse response) {
        printDefault(response);
    }

    // ---- leases

    public void grant(LeaseGrantResponse response) {
        printDefault(response);
    }

    public void revoke(long id, LeaseRevokeResponse response) {
        printDefault(response);
    }

    public void keepAlive(LeaseKeepAliveResponse response) {
        printDefault(response);
    }

    /**
     * Prints a lease's remaining TTL.
     *
     * @param includeKeys whether its attached keys were requested
     */
    public void timeToLive(LeaseTimeToLiveResponse response, boolean includeKeys) {
        printDefault(response);
    }

    public void leases(LeaseLeasesResponse response) {
        printDefault(response);
    }

    // ---- members

    public void memberList(MemberListResponse response) {
        printDefault(response);
    }

    public void memberAdd(MemberAddResponse response) {
        printDefault(response);
    }

    public void memberRemove(long id, MemberRemoveResponse response) {
        printDefault(response);
    }

    public void memberUpdate(long id, MemberUpdateResponse response) {
        printDefault(response);
    }

    public void memberPromote(long id, MemberPromoteResponse response) {
        printDefault(response);
    }

    public abstract void health(List<EndpointResults.Health> endpoints);

    public abstract void status(List<EndpointResults.Status> endpoints);

    public abstract void hashKv(List<EndpointResults.HashKv> endpoints);

    public void moveLeader(long oldLeaderId, long newLeaderId, MoveLeaderResponse response) {
        printDefault(response);
    }

    /**
     * Prints the result of a downgrade request.
     *
     * @param action {@code validate}, {@code enable} or {@code cancel}
     */
    public void downgrade(String action, DowngradeResponse response) {
        printDefault(response);
    }

    public void alarm(AlarmResponse response) {
        printDefault(response);
    }

    // ---- auth

    public void authStatus(AuthStatusResponse response) {
        printDefault(response);
    }

    /**
     * Prints the result of changing a user or role.
     *
     * @param message the message for the simple format
     */
    public void authChange(String message, Message response) {
        printDefault(response);
    }

    public void roleGet(String role, AuthRoleGetResponse response) {
        printDefault(response);
    }

    public void roleList(AuthRoleListResponse response) {
        printDefault(response);
    }

    public void userGet(String user, AuthUserGetResponse response) {
        printDefault(response);
    }

    public void userList(AuthUserListResponse response) {
        printDefault(response);
    }
}
