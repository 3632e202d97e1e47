package io.quorate.engine.auth;

import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;

import java.util.Optional;
import java.util.OptionalLong;

/** A provider that accepts no token. */
final class NoopTokenProvider implements TokenProvider {
    @Override
    public String newPrefix() {
        return "";
    }

    @Override
    public void register(String user, String prefix, Result.Authenticated result, long notBefore) {}

    @Override
    public String issue(String user, String prefix, Result.Authenticated result) {
        return "";
    }

    @Override
    public String issue(ExternalSession session, String prefix, Result.Authenticated result) {
        return "";
    }

    @Override
    public boolean hasOwnFormat(String token) {
        return false;
    }

    @Override
    public OptionalLong requiredIndex(String token) {
        return OptionalLong.empty();
    }

    @Override
    public Optional<Caller> resolveCaller(String token, long authRevision) {
        return Optional.empty();
    }

    @Override
    public long sessionExpiry(String token) {
        return 0;
    }

    @Override
    public void invalidate(String user) {}

    @Override
    public void invalidateAll() {}

    @Override
    public void purgeExpired() {}
}
