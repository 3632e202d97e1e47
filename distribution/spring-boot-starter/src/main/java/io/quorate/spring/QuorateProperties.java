package io.quorate.spring;

import io.quorate.api.client.connection.ClientConfig;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The properties of the starter. IDEs show these descriptions as plain text.
 *
 * @param enabled Whether the starter provides any bean.
 * @param mode Selects a remote cluster or an embedded member if both are configured.
 * @param endpoints Client URLs of a remote cluster.
 * @param member Flags of an embedded member, without leading dashes.
 * @param restoreSnapshot Snapshot file from which the embedded member is restored before it starts.
 * @param restoreTime Time that identifies a restore. It must be the same for all members.
 * @param username User, if the cluster has authentication enabled.
 * @param password Password of the user.
 * @param sslBundle Name of the SSL bundle for the connections to a remote cluster.
 * @param namespace Prefix that the client adds to every key, lock and election.
 * @param owner Name of this instance in its locks. The default is PID@HOST.
 * @param sessionTtl How long locks, elections and registrations outlive a crash. It needs a unit.
 * @param connectTimeout Timeout for each step of connecting to an endpoint.
 * @param callTimeout Timeout of each request, including its retries. Zero means none.
 * @param retryTimeout How long after its first failure a request is still retried.
 */
@ConfigurationProperties("quorate")
record QuorateProperties(
        @DefaultValue("true") Boolean enabled,
        @Nullable Mode mode,
        @DefaultValue List<String> endpoints,
        @DefaultValue Map<String, String> member,
        @Nullable String restoreSnapshot,
        @Nullable Instant restoreTime,
        @Nullable String username,
        @Nullable String password,
        @Nullable String sslBundle,
        @DefaultValue("") String namespace,
        @Nullable String owner,
        @DefaultValue("10s") String sessionTtl,
        @DefaultValue("5s") Duration connectTimeout,
        @DefaultValue("0s") Duration callTimeout,
        @DefaultValue("15s") Duration retryTimeout) {

    enum Mode {
        REMOTE,
        MEMBER
    }

    QuorateProperties {
        endpoints = endpoints.stream().filter(StringUtils::hasText).toList();
        restoreSnapshot = absentIfEmpty(restoreSnapshot);
        username = absentIfEmpty(username);
        password = absentIfEmpty(password);
        sslBundle = absentIfEmpty(sslBundle);
        owner = absentIfEmpty(owner);
        Assert.isTrue(
                sslBundle == null || endpoints.stream().noneMatch(url -> url.startsWith("http:")),
                "quorate.ssl-bundle has no effect on an http endpoint; use https in quorate.endpoints");
        Assert.isTrue(
                (username == null) == (password == null),
                "quorate.username and quorate.password belong together; set both or neither");
        Assert.isTrue(
                restoreTime == null || restoreSnapshot != null,
                "quorate.restore-time needs quorate.restore-snapshot; set that too, or remove the time");
        // Spring takes a bare number as milliseconds, and etcd's TTLs are seconds.
        Assert.isTrue(
                !sessionTtl.matches("\\s*[+-]?\\d+\\s*"),
                "quorate.session-ttl needs a unit; write %1$ss for seconds, or %1$sms for milliseconds"
                        .formatted(sessionTtl.strip()));
    }

    /**
     * Fails if a property has an unset variable, or if a file or an argument has an unknown
     * property. Spring Boot's own check would also reject a known one whose value is empty.
     */
    static void check(Environment environment) {
        for (String name : List.of("username", "password", "namespace", "owner")) {
            for (ConfigurationPropertySource source :
                    ConfigurationPropertySources.get(environment)) {
                ConfigurationProperty property =
                        source.getConfigurationProperty(
                                ConfigurationPropertyName.of("quorate." + name));
                if (property == null) continue;
                resolve(property, environment);
                break;
            }
        }
        rejectUnknown(environment);
    }

    /**
     * Returns a property's text. Spring Boot would keep an unset variable as text, even as a
     * secret.
     */
    static String resolve(ConfigurationProperty property, Environment environment) {
        try {
            return environment.resolveRequiredPlaceholders(property.getValue().toString());
        } catch (IllegalArgumentException e) {
            // The cause quotes the value, which may be a secret.
            throw new IllegalStateException(
                    property.getName()
                            + " has a ${...} placeholder without a value; set that variable, or escape a literal ${ with a backslash");
        }
    }

    private static void rejectUnknown(Environment environment) {
        var prefix = ConfigurationPropertyName.of("quorate");
        List<String> known =
                Stream.of(QuorateProperties.class.getRecordComponents())
                        .map(component -> component.getName().toLowerCase(Locale.ROOT))
                        .toList();
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (!(source instanceof IterableConfigurationPropertySource names)
                    || !new UnboundElementsSourceFilter().apply(source)) continue;
            for (ConfigurationPropertyName name : names.filter(prefix::isAncestorOf)) {
                String first = name.getElement(1, Form.UNIFORM);
                boolean isWhole =
                        name.getNumberOfElements() == 2 || first.matches("member|endpoints");
                Assert.state(
                        known.contains(first) && isWhole,
                        () ->
                                name
                                        + " is not a property of Quorate's starter; correct or remove it");
            }
        }
    }

    private static @Nullable String absentIfEmpty(@Nullable String value) {
        return StringUtils.hasLength(value) ? value : null;
    }

    /** Returns the settings that a remote and an in-process client share. */
    ClientConfig.Builder clientConfig() {
        ClientConfig.Builder config = ClientConfig.builder().namespace(namespace);
        if (username != null && password != null) config.credentials(username, password);
        if (owner != null) config.owner(owner);
        if (!sessionTtl.isBlank()) {
            config.sessionTtl(DurationStyle.detectAndParse(sessionTtl.strip()));
        }
        return config.connectTimeout(connectTimeout)
                .callTimeout(callTimeout)
                .retryTimeout(retryTimeout);
    }

    /** Omits the password and the flags, which may contain secrets. */
    @Override
    public String toString() {
        return "QuorateProperties" + endpoints;
    }
}
