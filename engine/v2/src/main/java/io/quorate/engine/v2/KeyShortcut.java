package io.quorate.engine.v2;

import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.rest.RawRequest;
import io.quorate.api.rest.Shortcut;
import io.quorate.engine.tree.TreePath;

import java.util.Optional;
import java.util.Set;

/**
 * Answers reads and changes of keys with plain paths, which need neither routing nor a redirect
 * (ADR 18). Waits, other methods, and paths with escapes or empty names are left to {@link
 * KeysResource}.
 */
final class KeyShortcut implements Shortcut {
    private static final Set<String> METHODS = Set.of("GET", "PUT", "POST", "DELETE");

    private final Replica replica;
    private final Keys keys;
    private final Optional<AuditedRequests> audit;

    KeyShortcut(Replica replica, Keys keys, Optional<AuditedRequests> audit) {
        this.replica = replica;
        this.keys = keys;
        this.audit = audit;
    }

    @Override
    public boolean answer(RawRequest request, HttpReply reply) {
        if (!isPlain(request.head())) return false;
        Call call = new Call(request);
        KeyAnswer answer;
        try {
            KeyRequest asked = KeyRequest.of(call, replica.time());
            if (asked.isWatch()) return false;
            answer = serve(call, asked);
        } catch (KeyFailure failure) {
            answer = KeyAnswer.of(failure);
        } catch (RuntimeException e) {
            audit(call, 500, 0);
            throw e;
        }
        audit(call, answer.status(), answer.index());
        answer.send(replica, reply);
        return true;
    }

    private static boolean isPlain(HttpRequest head) {
        String path = head.path();
        return METHODS.contains(head.method())
                && path.startsWith(KeyRequest.PREFIX + "/")
                && path.indexOf('%') < 0
                && TreePath.clean(path).equals(path);
    }

    private KeyAnswer serve(Call call, KeyRequest asked) {
        return switch (call.head().method()) {
            case "PUT" -> keys.change(call, asked, asked.put());
            case "POST" -> keys.change(call, asked, asked.post());
            case "DELETE" -> keys.change(call, asked, asked.delete());
            default -> keys.read(call, asked);
        };
    }

    private void audit(Call call, int status, long index) {
        if (audit.isPresent()) audit.get().answered(call, status, index);
    }
}
