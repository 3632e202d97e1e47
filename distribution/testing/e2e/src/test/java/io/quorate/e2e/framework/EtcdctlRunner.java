package io.quorate.e2e.framework;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;

import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.TxnResponse;
import io.quorate.e2e.InProcessEtcdctl;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An etcdctl and what of its output must be the same for two servers.
 *
 * <p>Two right servers differ, and only these are put aside: the raft term; the raft index and the
 * applied index; the sizes of the database; the patch number of the server's version; the
 * endpoint's port and folder; how long something took; the id that a server picks for a lease and
 * the lease's remaining TTL; and in the client's own log lines the time and the address of its
 * connection, and the stack of one that panics. Cluster and member ids are compared: the servers
 * are given the same name, peer URL and token, from which the ids follow (rows ID-01, ID-02).
 */
public record EtcdctlRunner(String version, Path executable) {

    /** Exit code, standard output and standard error, made comparable. */
    public Exec.Result run(Member member, String format, List<String> args, String stdin) {
        List<String> command = new ArrayList<>();
        command.add(executable.toString());
        command.add("--endpoints=" + member.endpoint());
        // For a slow disk; a session may say other times, and the last count.
        command.addAll(List.of("--command-timeout=60s", "--dial-timeout=30s"));
        if (!format.equals("simple")) command.add("--write-out=" + format);
        command.addAll(args);
        Exec.Result raw =
                InProcessEtcdctl.supports(command)
                        ? InProcessEtcdctl.run(command, environment(), stdin)
                        : Exec.run(command, environment(), stdin);
        String out =
                format.equals("protobuf") && raw.exitCode() == 0
                        ? decodeProtobuf(args.getFirst(), raw.stdout()).orElse(raw.stdout())
                        : raw.stdout();
        return new Exec.Result(
                raw.exitCode(),
                normalize(member, format, out),
                normalize(member, format, raw.stderr()));
    }

    private Map<String, String> environment() {
        return version.equals("3.4") ? Map.of("ETCDCTL_API", "3") : Map.of();
    }

    /** The message that {@code -w protobuf} wrote, as text without the raft term. */
    private static Optional<String> decodeProtobuf(String command, String out) {
        byte[] bytes = out.getBytes(StandardCharsets.ISO_8859_1);
        try {
            Optional<Message> message =
                    switch (command) {
                        case "get" -> Optional.of(RangeResponse.parseFrom(bytes));
                        case "put" -> Optional.of(PutResponse.parseFrom(bytes));
                        case "del" -> Optional.of(DeleteRangeResponse.parseFrom(bytes));
                        case "txn" -> Optional.of(TxnResponse.parseFrom(bytes));
                        case "member" -> Optional.of(MemberListResponse.parseFrom(bytes));
                        default -> Optional.empty();
                    };
            return message.map(decoded ->
                    CanonicalResponse.print(decoded).replaceAll("raft_term: \\d+", "raft_term: N"));
        } catch (InvalidProtocolBufferException e) {
            return Optional.empty();
        }
    }

    /**
     * Standard error without what only one of the two kinds can tell: a Go program its connection
     * and stack (the peer, the balancer's last words, the stack of a fatal log line).
     */
    public static String withoutInternals(String errors) {
        return errors.replaceAll("\"peer\":\"[^\"]*\",", "")
                .replaceAll("(code = DeadlineExceeded desc = )(\\\\\"|[^\"])*", "$1…")
                .replaceAll(",\"stacktrace\":\"(\\\\.|[^\"])*\"", "");
    }

    private static String normalize(Member member, String format, String text) {
        String normalized = text.replace(member.endpoint(), "ENDPOINT");
        normalized = normalized.replace(member.directory().toString(), "FOLDER");
        normalized = normalized.replaceAll("lease [0-9a-f]{16} granted", "lease ID granted");
        normalized = normalized.replaceAll("\"(ts|target|caller)\":\"[^\"]*\"", "\"$1\":\"…\"");
        normalized = normalized.replaceAll("(\"raft_?term\"|\"RaftTerm\") ?: ?\\d+", "$1:N");
        normalized =
                normalized.replaceAll(
                        "(\"raft(Applied)?Index\"|\"Raft(Applied)?Index\") ?: ?\\d+", "$1:N");
        normalized =
                normalized.replaceAll("(\"dbSize(InUse)?\"|\"DBSize(InUse)?\") ?: ?\\d+", "$1:N");
        normalized = normalized.replaceAll("\\b\\d+(\\.\\d+)? ([kM]?B)\\b", "SIZE");
        normalized = normalized.replaceAll("\\b\\d+%", "N%");
        // Columns of the endpoint status: is leader, is learner, raft term, raft index, applied
        // index.
        normalized =
                normalized.replaceAll(
                        "((true|false)[ |│,âÂ\u0080-\u00bf]+){2}(\\d+[ |│,âÂ\u0080-\u00bf]+){3}",
                        "RAFT ");
        normalized = normalized.replaceAll("\\b3\\.7\\.\\d+", "3.7.N");
        normalized = normalized.replaceAll("(took = |took )[\\d.]+(ns|µs|Âµs|ms|s)", "$1TIME");
        normalized = normalized.replaceAll("\"(took|Took)\" ?: ?\"?[^\",\n]*\"?", "\"$1\":TIME");
        normalized = normalized.replaceAll("LocalAddr: '[^']*'", "LocalAddr: '…'");
        normalized = normalized.replaceAll("remaining\\(\\d+s\\)", "remaining(N)");
        normalized = normalized.replaceAll("(\"ttl\"|\"TTL\") ?: ?\\d+", "$1:N");
        normalized = normalized.replaceAll("(?s)\ngoroutine \\d+.*", "\n(stack)");
        if (!format.equals("table")) return normalized;
        normalized = normalized.replaceAll("[\\d.]+(µs|Âµs|ms)\\b", "TIME");
        // A cell is as wide as its widest value; its border is '-' or the three bytes of U+2500.
        return normalized
                .replaceAll("(\u00e2\u0094\u0080)+", "-")
                .replaceAll("-+", "-")
                .replaceAll(" +", " ");
    }
}
