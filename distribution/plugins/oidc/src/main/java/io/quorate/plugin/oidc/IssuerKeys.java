package io.quorate.plugin.oidc;

import static java.lang.System.Logger.Level.WARNING;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jose.util.ResourceRetriever;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.URI;
import java.text.ParseException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * The signing keys of the issuer. Thread-safe.
 *
 * <p>The keys are fetched when they are first needed, when they are due for a refresh, and when a
 * token refers to an unknown key. Anyone can present such a token, so attempts are rate-limited. A
 * token whose key is cached waits only briefly for a refresh that it has started.
 */
final class IssuerKeys implements JWKSource<SecurityContext> {
    private static final System.Logger LOG = System.getLogger("io.quorate.plugin.oidc");

    private static final int MAX_RESPONSE_BYTES = 512 << 10;

    /** Lets the refresh of a healthy issuer apply to the login that has caused it. */
    private static final Duration REFRESH_WAIT = Duration.ofMillis(500);

    private record CachedKeys(JWKSet keys, long fetchedAtNanos) {}

    private final OidcSettings settings;
    private final ResourceRetriever retriever;
    private final LongSupplier nanoTime;
    private final ReentrantLock fetchLock = new ReentrantLock();
    private volatile @Nullable CachedKeys cached;
    private volatile String lastFailure = "";

    /** Written under {@link #fetchLock}. */
    private volatile long nextFetchNanos;

    IssuerKeys(OidcSettings settings, LongSupplier nanoTime) {
        this.settings = settings;
        this.nanoTime = nanoTime;
        this.nextFetchNanos = nanoTime.getAsLong();
        int timeoutMillis = Math.toIntExact(settings.timeout().toMillis());
        this.retriever =
                new DefaultResourceRetriever(
                        timeoutMillis, timeoutMillis, MAX_RESPONSE_BYTES, true, settings.tls());
    }

    /**
     * Returns the matching keys.
     *
     * @throws KeySourceException if no keys were fetched within their maximum age
     */
    @Override
    public List<JWK> get(JWKSelector selector, @Nullable SecurityContext context)
            throws KeySourceException {
        try {
            if (lacksKey(selector, settings.maxKeyAge())) {
                fetchLock.lockInterruptibly();
                fetchAndUnlock();
            } else if (lacksKey(selector, settings.refreshInterval())
                    && isFetchAllowed()
                    && !fetchLock.isLocked()) {
                Thread.startVirtualThread(
                                () -> {
                                    if (fetchLock.tryLock()) fetchAndUnlock();
                                })
                        .join(REFRESH_WAIT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new KeySourceException("interrupted while the keys were being fetched", e);
        }
        JWKSet keys = keysNotOlderThan(settings.maxKeyAge());
        if (keys == null) {
            throw new KeySourceException(
                    "cannot fetch the keys of " + settings.issuer() + ": " + lastFailure);
        }
        return selector.select(keys);
    }

    /** Returns whether the cache lacks a matching key of at most this age. */
    private boolean lacksKey(JWKSelector selector, Duration maxAge) {
        JWKSet keys = keysNotOlderThan(maxAge);
        return keys == null || selector.select(keys).isEmpty();
    }

    private @Nullable JWKSet keysNotOlderThan(Duration maxAge) {
        CachedKeys current = cached;
        return current != null && nanoTime.getAsLong() - current.fetchedAtNanos <= maxAge.toNanos()
                ? current.keys
                : null;
    }

    private boolean isFetchAllowed() {
        return nanoTime.getAsLong() - nextFetchNanos >= 0;
    }

    private void fetchAndUnlock() {
        try {
            if (isFetchAllowed()) updateCache();
        } finally {
            fetchLock.unlock();
        }
    }

    private void updateCache() {
        try {
            cached = new CachedKeys(fetchWithinTimeout(), nanoTime.getAsLong());
        } catch (CompletionException e) {
            lastFailure =
                    e.getCause() instanceof TimeoutException
                            ? "no complete response within " + settings.timeout().toMillis() + " ms"
                            : String.valueOf(e.getCause());
            LOG.log(
                    WARNING,
                    "authentication plugin oidc cannot fetch the issuer's keys: " + lastFailure);
        } finally {
            nextFetchNanos = nanoTime.getAsLong() + settings.minFetchInterval().toNanos();
        }
    }

    /**
     * Fetches the keys on a virtual thread, because interrupting one closes its socket. Socket
     * timeouts alone do not limit a response that keeps arriving slowly.
     */
    private JWKSet fetchWithinTimeout() {
        var keys = new CompletableFuture<JWKSet>();
        Thread fetcher =
                Thread.startVirtualThread(() -> {
                    try {
                        keys.complete(fetch());
                    } catch (IOException | ParseException | RuntimeException e) {
                        keys.completeExceptionally(e);
                    }
                });
        try {
            return keys.orTimeout(settings.timeout().toNanos(), TimeUnit.NANOSECONDS).join();
        } finally {
            fetcher.interrupt();
        }
    }

    private JWKSet fetch() throws IOException, ParseException {
        URI url = settings.jwksUrl().isPresent() ? settings.jwksUrl().get() : discoverJwksUrl();
        List<Object> entries =
                JSONObjectUtils.getJSONArray(JSONObjectUtils.parse(download(url)), "keys");
        if (entries == null) throw new IOException(url + " is not a key set");
        List<JWK> keys = new ArrayList<>();
        for (Object entry : entries) {
            try {
                keys.add(
                        JWK.parse(
                                JSONObjectUtils.getJSONObject(
                                        Collections.singletonMap("key", entry), "key")));
            } catch (ParseException | RuntimeException unusable) {
                // RFC 7517, section 5: the other keys of the set stay valid.
            }
        }
        if (keys.isEmpty() && !entries.isEmpty()) {
            throw new IOException(url + " has no usable key");
        }
        return new JWKSet(keys);
    }

    /** Implements OpenID Connect Discovery 1.0, section 4. */
    private URI discoverJwksUrl() throws IOException, ParseException {
        String issuer = settings.issuer();
        URI url = URI.create(issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
        Map<String, Object> metadata = JSONObjectUtils.parse(download(url));
        if (!issuer.equals(metadata.get("issuer"))) {
            throw new IOException(url + " names another issuer; the setting must match it exactly");
        }
        return OidcSettings.parseSecureUrl(String.valueOf(metadata.get("jwks_uri")))
                .filter(jwksUrl ->
                        jwksUrl.getScheme().equals("https") || url.getScheme().equals("http"))
                .orElseThrow(() -> new IOException(url + " has no jwks_uri that uses HTTPS"));
    }

    private String download(URI url) throws IOException {
        return retriever.retrieveResource(url.toURL()).getContent();
    }
}
