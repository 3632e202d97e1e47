package io.quorate.e2e.framework;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;

import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.MemberListResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.TxnResponse;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs an etcdctl binary and normalizes its output for comparison between servers.
 *
 * <p>Only what may legitimately differ is masked: the Raft term and indexes, database sizes, the
 * patch version, the endpoint's port and directory, durations, generated lease IDs and remaining
 * TTLs, and the timestamps, connection addresses and stack traces in the client's log lines.
 * Cluster and member IDs are compared, because the servers get the same name, peer URL and token,
 * from which the IDs are derived.
 */
public record EtcdctlRunner(String version, Path executable) {

    /** Returns the exit code and the normalized standard output and error. */
    public Exec.Result run(Member member, String format, List<String> args, String stdin) {
        List<String> command = new ArrayList<>();
        command.add(executable.toString());
        command.add("--endpoints=" + member.endpoint());
        // Generous for slow disks. A session's own flags come later and take precedence.
        command.addAll(List.of("--command-timeout=60s", "--dial-timeout=30s"));
        if (!format.equals("simple")) command.add("--write-out=" + format);
        command.addAll(args);
        Exec.Result rawResult =
                InProcessEtcdctl.supports(command)
                        ? InProcessEtcdctl.run(command, environment(), stdin)
                        : Exec.run(command, environment(), stdin);
        String out =
                format.equals("protobuf") && rawResult.exitCode() == 0
                        ? decodeProtobuf(args.getFirst(), rawResult.stdout())
                                .orElse(rawResult.stdout())
                        : rawResult.stdout();
        return new Exec.Result(
                rawResult.exitCode(),
                normalize(member, format, out),
                normalize(member, format, rawResult.stderr()));
    }

    private Map<String, String> environment() {
        return version.equals("3.4") ? Map.of("ETCDCTL_API", "3") : Map.of();
    }

    /** Converts the output of {@code -w protobuf} to text, with the Raft term masked. */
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
                    CanonicalResponse.format(decoded)
                            .replaceAll("raft_term: \\d+", "raft_term: N"));
        } catch (InvalidProtocolBufferException e) {
            return Optional.empty();
        }
    }

    /**
     * Removes details that only a Go client logs: the peer, the balancer's last error and stack
     * traces.
     */
    public static String stripGoClientDetails(String stderr) {
        return stderr.replaceAll("\"peer\":\"[^\"]*\",", "")
                .replaceAll("(code = DeadlineExceeded desc = )(\\\\\"|[^\"])*", "$1…")
                .replaceAll(",\"stacktrace\":\"(\\\\.|[^\"])*\"", "");
    }

    private static String normalize(Member member, String format, String text) {
        String normalized = text.replace(member.endpoint(), "ENDPOINT");
        normalized = normalized.replace(member.directory().toString(), "DIR");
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
        // Columns of endpoint status: is leader, is learner, raft term, raft index, applied index.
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
        // Column widths depend on the values. A border is '-' or the three UTF-8 bytes of U+2500.
        return normalized
                .replaceAll("(\u00e2\u0094\u0080)+", "-")
                .replaceAll("-+", "-")
                .replaceAll(" +", " ");
    }
}
