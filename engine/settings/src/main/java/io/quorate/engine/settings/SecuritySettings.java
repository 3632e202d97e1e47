package io.quorate.engine.settings;

import io.quorate.api.common.GoDurations;
import io.quorate.api.common.InvalidValueException;
import io.quorate.engine.settings.Setting.Support;
import io.quorate.engine.settings.Setting.Trait;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Settings for client and peer TLS, and for authentication. */
public final class SecuritySettings {
    static final Section SECURITY = new Section("Security");
    static final Section AUTH = new Section("Auth");
    static final Section PRIVATE_KEYS = new Section("Private keys (Quorate)");
    static final Section ROOT_ACCOUNT = new Section("Root account (Quorate)");

    public static final Setting<Optional<Path>> CERT_FILE =
            SECURITY.path("cert-file")
                    .trait(Trait.REPLACEABLE)
                    .help(
                            "Path of the TLS certificate for client connections.",
                            "PEM; reloaded on every handshake.");

    public static final Setting<Optional<Path>> KEY_FILE =
            SECURITY.path("key-file")
                    .trait(Trait.REPLACEABLE)
                    .help(
                            "Path of the TLS private key for client connections.",
                            "PEM, or a pkcs11: URI (experimental).");

    public static final Setting<Optional<Path>> KEY_PASSPHRASE_FILE =
            PRIVATE_KEYS
                    .path("key-passphrase-file")
                    .help(
                            "Path of the file with the passphrase of encrypted TLS private keys.",
                            "Applies to the client, peer and discovery keys.");

    public static final Setting<Optional<Path>> CA_KEY_FILE =
            PRIVATE_KEYS
                    .path("ca-key-file")
                    .help(
                            "Path of the private key of a CA in --trusted-ca-file. The member writes and renews --cert-file and --key-file itself.",
                            "With https peer URLs and the membership secret, it also gives the CA to hosts that run \"etcd join\".");

    public static final Setting<Boolean> CLIENT_CERT_AUTH =
            SECURITY.bool("client-cert-auth", false)
                    .trait(Trait.EMPTY_IS_NOT_ABSENT)
                    .impliedIf(SecuritySettings::verifiesRemoteClients)
                    .help(
                            "Require and verify client certificates.",
                            "--trusted-ca-file alone also requires them, but only this flag"
                                    + " authenticates a client without a token as the user in its"
                                    + " certificate's common name (CN).");

    public static final Setting<Optional<Path>> CLIENT_CERT_FILE =
            SECURITY.path("client-cert-file")
                    .support(Support.NO_EFFECT)
                    .help(
                            "Path of the certificate that etcd uses to connect to its own client"
                                    + " port.",
                            "This server never connects to its own client port; the key pair is"
                                    + " only validated at start-up.");

    public static final Setting<Optional<Path>> CLIENT_KEY_FILE =
            SECURITY.path("client-key-file")
                    .support(Support.NO_EFFECT)
                    .help(
                            "Path of the private key that etcd uses to connect to its own client"
                                    + " port.",
                            "This server never connects to its own client port; the key pair is"
                                    + " only validated at start-up.");

    public static final Setting<Optional<Path>> CLIENT_CRL_FILE =
            SECURITY.path("client-crl-file")
                    .help(
                            "Path of the certificate revocation lists (CRLs) for client"
                                    + " certificates.",
                            "DER or PEM; reloaded for every connection.");

    public static final Setting<List<String>> CLIENT_CERT_ALLOWED_HOSTNAME =
            SECURITY.list("client-cert-allowed-hostname", SettingType.COMMA_SEPARATED, "")
                    .help("Host names allowed in client certificates.");

    public static final Setting<Optional<Path>> TRUSTED_CA_FILE =
            SECURITY.path("trusted-ca-file")
                    .formerly("ca-file", "use --trusted-ca-file and --client-cert-auth")
                    .help(
                            "Path of the CA certificates used to verify clients.",
                            "Reloaded for every connection.");

    public static final Setting<Boolean> AUTO_TLS =
            SECURITY.bool("auto-tls", false)
                    .impliedIf(config -> config.hasValue(CERT_FILE))
                    .help(
                            "Use a generated self-signed certificate for client connections.",
                            "It is stored in fixtures/client in the data directory and reused while"
                                    + " it exists.");

    public static final Setting<Optional<Path>> PEER_CERT_FILE =
            SECURITY.path("peer-cert-file")
                    .trait(Trait.REPLACEABLE)
                    .help(
                            "Path of the TLS certificate for peer connections.",
                            "PEM; reloaded on every handshake. Also presented when connecting to"
                                    + " peers.");

    public static final Setting<Optional<Path>> PEER_KEY_FILE =
            SECURITY.path("peer-key-file")
                    .trait(Trait.REPLACEABLE)
                    .help(
                            "Path of the TLS private key for peer connections.",
                            "PEM, or a pkcs11: URI (experimental).");

    public static final Setting<Boolean> PEER_CLIENT_CERT_AUTH =
            SECURITY.bool("peer-client-cert-auth", false)
                    .trait(Trait.EMPTY_IS_NOT_ABSENT)
                    .impliedIf(config -> config.hasValue(SecuritySettings.PEER_TRUSTED_CA_FILE))
                    .help(
                            "Require and verify the certificates of connecting peers.",
                            "--peer-trusted-ca-file alone also requires them.");

    public static final Setting<Optional<Path>> PEER_CLIENT_CERT_FILE =
            SECURITY.path("peer-client-cert-file")
                    .help("Path of the certificate presented when connecting to peers.");

    public static final Setting<Optional<Path>> PEER_CLIENT_KEY_FILE =
            SECURITY.path("peer-client-key-file")
                    .help("Path of the private key used when connecting to peers.");

    public static final Setting<Optional<Path>> PEER_TRUSTED_CA_FILE =
            SECURITY.path("peer-trusted-ca-file")
                    .formerly(
                            "peer-ca-file",
                            "use --peer-trusted-ca-file and --peer-client-cert-auth")
                    .help(
                            "Path of the CA certificates used to verify peers.",
                            "Reloaded for every connection.");

    public static final Setting<List<String>> PEER_CERT_ALLOWED_CN =
            SECURITY.list("peer-cert-allowed-cn", SettingType.COMMA_SEPARATED, "")
                    .help(
                            "Common names (CN) allowed in peer certificates.",
                            "Cannot be combined with --peer-cert-allowed-hostname.");

    public static final Setting<List<String>> PEER_CERT_ALLOWED_HOSTNAME =
            SECURITY.list("peer-cert-allowed-hostname", SettingType.COMMA_SEPARATED, "")
                    .help("Host names allowed in peer certificates.");

    public static final Setting<Boolean> PEER_AUTO_TLS =
            SECURITY.bool("peer-auto-tls", false)
                    .impliedIf(config -> config.hasValue(PEER_CERT_FILE))
                    .help(
                            "Use a generated self-signed certificate for peer connections.",
                            "It is stored in fixtures/peer in the data directory. It encrypts"
                                    + " traffic but does not authenticate peers.");

    public static final Setting<Long> SELF_SIGNED_CERT_VALIDITY =
            SECURITY.number("self-signed-cert-validity", SettingType.UNSIGNED, 1)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Validity of generated self-signed certificates, in years.",
                            "Only used with --auto-tls and --peer-auto-tls.");

    public static final Setting<Optional<Path>> PEER_CRL_FILE =
            SECURITY.path("peer-crl-file")
                    .help(
                            "Path of the certificate revocation lists (CRLs) for peer certificates.",
                            "DER or PEM; reloaded for every connection.");

    public static final Setting<List<String>> CIPHER_SUITES =
            SECURITY.list("cipher-suites", SettingType.LIST, "")
                    .help(
                            "Allowed TLS 1.2 cipher suites, by their Go names. TLS 1.3 suites are"
                                    + " always enabled.",
                            "Suites that Go supports but Java disables are skipped with a"
                                    + " warning.");

    public static final Setting<Set<String>> CORS =
            SECURITY.list("cors", SettingType.ORIGINS, "*")
                    .derive(SecuritySettings::corsOrigins)
                    .trait(Trait.IGNORABLE)
                    .trait(Trait.EMPTY_IS_NOT_ABSENT)
                    .help(
                            "Origins allowed to make cross-origin (CORS) requests, as"
                                    + " scheme://host:port.",
                            "If the flag is not set, other origins can only read the monitoring"
                                    + " endpoints; an explicit * allows all origins.");

    public static final Setting<Set<String>> HOST_WHITELIST =
            SECURITY.list("host-whitelist", SettingType.COMMA_SEPARATED, "*")
                    .map(Set::copyOf)
                    .trait(Trait.EMPTY_IS_NOT_ABSENT)
                    .help(
                            "Host names allowed in the Host header of HTTP requests without TLS; *"
                                    + " allows all.",
                            "Without TLS, a browser needs an IP address, localhost, an advertised name or a name in this list.");

    public static final Setting<String> TLS_MIN_VERSION =
            SECURITY.string("tls-min-version", "TLS1.2")
                    .help("Minimum TLS version: TLS1.2 or TLS1.3.");

    public static final Setting<String> TLS_MAX_VERSION =
            SECURITY.string("tls-max-version", "")
                    .help("Maximum TLS version; empty means the latest supported.");

    public static final Setting<TokenConfig> AUTH_TOKEN =
            AUTH.string("auth-token", "simple")
                    .derive(SecuritySettings::parseAuthToken)
                    .help("Type of authentication token: simple, or jwt followed by its options.");

    public static final Setting<Integer> BCRYPT_COST =
            AUTH.smallNumber("bcrypt-cost", SettingType.UNSIGNED, 10)
                    .help(
                            "Cost factor of bcrypt password hashes, from 4 to 31. Each increment"
                                    + " doubles the hashing time.");

    public static final Setting<Duration> AUTH_TOKEN_TTL =
            AUTH.number("auth-token-ttl", SettingType.UNSIGNED, 300)
                    .map(Duration::ofSeconds)
                    .help("Idle time after which a simple token expires, in seconds.");

    public static final Setting<Optional<Path>> ROOT_PASSWORD_FILE =
            ROOT_ACCOUNT
                    .path("root-password-file")
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .trait(Trait.REPLACEABLE)
                    .trait(Trait.NEVER_EMPTY)
                    .help(
                            "Path of a file with the initial password of the user root. If"
                                    + " authentication is disabled, the member enables it before"
                                    + " it serves clients.",
                            "White space around the password is dropped. The password of an existing user"
                                    + " is never changed.");

    public static final Setting<String> ROOT_PASSWORD =
            ROOT_ACCOUNT
                    .text("root-password", SettingType.PASSWORD, "")
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .trait(Trait.REPLACEABLE)
                    .trait(Trait.NEVER_EMPTY)
                    .help(
                            "The initial password itself, which is used without --root-password-file.",
                            "Its variable is that of Bitnami's image. Other local users can read a command line, so prefer the file there.");

    /** A setting that, as in etcd, exists only in the configuration file. Its name is its key. */
    public static final Setting<Boolean> CLIENT_SKIP_SAN_VERIFICATION =
            new Section("")
                    .bool("client-transport-security.skip-client-san-verification", false)
                    .trait(Trait.IGNORABLE)
                    .help("");

    private SecuritySettings() {}

    /** A CA alone requires certificates, but only on the URLs that have TLS. */
    private static boolean verifiesRemoteClients(Configuration config) {
        return config.hasValue(TRUSTED_CA_FILE)
                && Stream.of(
                                MemberSettings.LISTEN_CLIENT_URLS,
                                MemberSettings.LISTEN_CLIENT_HTTP_URLS)
                        .flatMap(urls -> config.get(urls).stream())
                        .allMatch(url -> url.isSecure() || MemberSettings.isLocal(url));
    }

    /**
     * The flag defaults to {@code *}, as in etcd, but only an explicit {@code *} allows all
     * origins.
     */
    private static Set<String> corsOrigins(List<String> origins, Configuration config) {
        return config.isSet(CORS) ? Set.copyOf(origins) : Set.of();
    }

    private static TokenConfig parseAuthToken(String text, Configuration config) {
        return TokenConfig.parse(text, config.get(AUTH_TOKEN_TTL), SecuritySettings::parseTokenTtl);
    }

    private static Duration parseTokenTtl(String text) {
        try {
            return GoDurations.parse(text);
        } catch (InvalidValueException e) {
            throw new IllegalArgumentException(TokenConfig.INVALID_OPTIONS, e);
        }
    }
}
