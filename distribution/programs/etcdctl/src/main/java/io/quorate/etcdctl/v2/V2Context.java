package io.quorate.etcdctl.v2;

import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.GoUrl;
import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.api.common.Redaction;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.etcdctl.connection.CredentialPrompt;
import io.quorate.etcdctl.connection.SrvDiscovery;
import io.quorate.etcdctl.v2.V2Client.Options;
import io.quorate.etcdctl.v2.V2Exception.Stage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * The context of one v2 command: its global flags and environment variables, the client and the
 * exit codes.
 */
final class V2Context {
    /** Exit code for usage errors and failures without a more specific code. */
    static final int ERROR = 1;

    /** Exit code when no member is reachable. */
    static final int BAD_CONNECTION = 2;

    /** Exit code when the server rejects a request. */
    static final int SERVER_ERROR = 4;

    static final int UNHEALTHY = 5;

    private static final String DEFAULT_ENDPOINTS =
            "http://127.0.0.1:"
                    + Product.CURRENT.clientPort()
                    + (Product.CURRENT.isRenamed() ? "" : ",http://127.0.0.1:4001");

    /**
     * Extends the default timeouts of the first request, during which this program loads its HTTP
     * and TLS classes, and a member may load its v2 API.
     */
    private static final Duration WARM_UP_ALLOWANCE = Duration.ofSeconds(15);

    private final Invocation invocation;
    private final FlagValues flags;

    V2Context(Invocation invocation) {
        this.invocation = invocation;
        this.flags = invocation.flags();
    }

    Terminal terminal() {
        return invocation.terminal();
    }

    FlagValues flags() {
        return flags;
    }

    List<String> arguments() {
        return invocation.arguments();
    }

    /** Returns the timeout of a request, including all retries. */
    Duration timeout() {
        return flags.getDuration("total-timeout");
    }

    // ---- connecting

    /**
     * Returns a client for the members' advertised URLs or, with {@code --no-sync}, for the
     * configured endpoints.
     */
    V2Client connect() {
        V2Client client = connectWithoutSync();
        if (!flags.getBoolean("no-sync")) syncEndpoints(client);
        logDebug("Cluster-Endpoints: " + client.joinEndpoints(", "));
        return client;
    }

    private void syncEndpoints(V2Client client) {
        logDebug("start to sync cluster using endpoints(" + client.joinEndpoints(",") + ")");
        try {
            if (!client.syncEndpoints(timeout())) {
                terminal().printlnErr("etcd cluster has no published client endpoints.");
                terminal()
                        .printlnErr(
                                "Try '--no-sync' if you want to access non-published client"
                                        + " endpoints("
                                        + client.joinEndpoints(",")
                                        + ").");
                throw new ExitException(SERVER_ERROR, "Error:  client: no endpoints available");
            }
        } catch (V2Exception e) {
            // A server that responds but cannot list its members may still serve keys.
            if (e.stage() != Stage.RECEIVED) throw toExitException(BAD_CONNECTION, e);
        }
        logDebug("got endpoints(" + client.joinEndpoints(",") + ") after sync");
    }

    /** Returns a client for the configured endpoints. */
    V2Client connectWithoutSync() {
        List<String> endpoints = endpoints();
        Optional<Terminal> debugTerminal =
                flags.getBoolean("debug") ? Optional.of(terminal()) : Optional.empty();
        boolean defaultTimeouts = !flags.isSet("timeout") && !flags.isSet("total-timeout");
        return new V2Client(
                new Options(
                        authorization(),
                        tlsConfig(),
                        flags.getDuration("timeout"),
                        defaultTimeouts ? WARM_UP_ALLOWANCE : Duration.ZERO,
                        debugTerminal),
                endpoints);
    }

    private void logDebug(String line) {
        if (flags.getBoolean("debug")) terminal().printlnErr(line);
    }

    private List<String> endpoints() {
        List<String> urls = discoverEndpoints();
        if (urls.isEmpty()) {
            String configuredEndpoints =
                    firstNonEmpty(
                            flags.getString("endpoints"),
                            environmentVariable("ENDPOINTS"),
                            flags.getString("endpoint"),
                            environmentVariable("ENDPOINT"),
                            flags.getString("peers"),
                            environmentVariable("PEERS"),
                            DEFAULT_ENDPOINTS);
            urls = List.of(configuredEndpoints.split(",", -1));
        }
        return urls.stream().map(V2Context::toUrl).toList();
    }

    private static String toUrl(String text) {
        String url = text.contains("://") ? text : "http://" + text;
        try {
            GoUrl parsedUrl = GoUrl.parse(url);
            if (!parsedUrl.host().isEmpty() || parsedUrl.scheme().startsWith("unix")) return url;
        } catch (InvalidValueException e) {
            // Reported below.
        }
        throw new ExitException(
                ERROR,
                "parse " + GoFormat.quote(text) + ": not a URL such as http://127.0.0.1:2379");
    }

    private List<String> discoverEndpoints() {
        String domain = discoveryDomain();
        if (domain.isEmpty()) return List.of();
        return SrvDiscovery.discoverEndpoints(
                domain, environmentVariable("DISCOVERY_SRV_NAME"), insecureDiscovery(), terminal());
    }

    private String discoveryDomain() {
        return firstNonEmpty(
                flags.getString("discovery-srv"), environmentVariable("DISCOVERY_SRV"));
    }

    private boolean insecureDiscovery() {
        return flags.getBoolean("insecure-discovery")
                || !environmentVariable("INSECURE_DISCOVERY").isEmpty();
    }

    private static String firstNonEmpty(String... values) {
        for (String text : values) {
            if (!text.isEmpty()) return text;
        }
        return "";
    }

    private String environmentVariable(String name) {
        return invocation.environment().getOrDefault(Product.CURRENT.clientVariable(name), "");
    }

    private String authorization() {
        String user = firstNonEmpty(flags.getString("username"), environmentVariable("USERNAME"));
        if (user.isEmpty()) return "";
        String userAndPassword =
                user.contains(":") ? user : user + ":" + readPassword("Password: ");
        return "Basic "
                + Base64.getEncoder().encodeToString(Latin1Strings.toArray(userAndPassword));
    }

    /** Prompts for a password. */
    String readPassword(String prompt) {
        try {
            return CredentialPrompt.readPassword(prompt, terminal());
        } catch (IOException e) {
            throw new ExitException(ERROR, "Error reading password: " + e.getMessage());
        }
    }

    private ClientTlsConfig tlsConfig() {
        String caFile = firstNonEmpty(flags.getString("ca-file"), environmentVariable("CA_FILE"));
        String certificate =
                firstNonEmpty(flags.getString("cert-file"), environmentVariable("CERT_FILE"));
        String key = firstNonEmpty(flags.getString("key-file"), environmentVariable("KEY_FILE"));
        if (certificate.isEmpty() != key.isEmpty()) {
            throw new ExitException(
                    ERROR,
                    "KeyFile and CertFile must both be present[key: "
                            + Redaction.maskUrlCredentials(key)
                            + ", cert: "
                            + certificate
                            + "]");
        }
        String domain = insecureDiscovery() ? "" : discoveryDomain();
        return ClientTlsConfig.builder()
                .trustedCa(requireReadableFile(caFile).orElse(null))
                .certificate(requireReadableFile(certificate).orElse(null))
                .key(requireReadableFile(key).orElse(null))
                .serverName(domain.isEmpty() ? null : domain)
                .build();
    }

    private static Optional<Path> requireReadableFile(String name) {
        if (name.isEmpty()) return Optional.empty();
        Path path = Path.of(Latin1Strings.decodeUtf8(name));
        if (name.startsWith("pkcs11:")) return Optional.of(path);
        if (Files.isReadable(path)) return Optional.of(path);
        String reason = Files.exists(path) ? "permission denied" : "no such file or directory";
        throw new ExitException(ERROR, "open " + name + ": " + reason);
    }

    // ---- errors

    /** Converts a failure to the error format of the key commands. */
    static ExitException toExitException(int code, V2Exception failure) {
        String detail = failure.detail().isEmpty() ? "" : "\n" + failure.detail();
        return new ExitException(code, "Error:  " + failure.getMessage() + detail);
    }

    /** Returns the error for a missing argument. */
    static ExitException missingArgumentError(String name) {
        return new ExitException(ERROR, "Error:  " + name + " required");
    }

    /** Converts a failure to the error format of the member and auth commands. */
    static ExitException toExitException(V2Exception failure) {
        return new ExitException(ERROR, failure.getMessage());
    }
}
