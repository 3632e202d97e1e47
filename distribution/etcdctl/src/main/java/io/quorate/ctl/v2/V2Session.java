package io.quorate.ctl.v2;

import io.quorate.api.client.Tls;
import io.quorate.api.text.BadValue;
import io.quorate.api.text.Bytes;
import io.quorate.api.text.GoText;
import io.quorate.api.text.GoUrl;
import io.quorate.cli.Exit;
import io.quorate.cli.FlagValues;
import io.quorate.cli.Invocation;
import io.quorate.cli.Terminal;
import io.quorate.ctl.Credentials;
import io.quorate.ctl.DiscoveredEndpoints;
import io.quorate.ctl.v2.V2Cluster.Access;
import io.quorate.ctl.v2.V2Failure.Stage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * One run of a command: global flags and variables, the cluster, and how it ends (C2-01, C2-22).
 */
final class V2Session {
    /** Exit codes: a mistake in the line, or what no other code is for. */
    static final int ERROR = 1;

    /** No member can be reached. */
    static final int BAD_CONNECTION = 2;

    /** A member refuses. */
    static final int REFUSED = 4;

    static final int NOT_HEALTHY = 5;

    private static final String DEFAULT_ENDPOINTS = "http://127.0.0.1:2379,http://127.0.0.1:4001";

    private final Invocation call;
    private final FlagValues flags;

    V2Session(Invocation call) {
        this.call = call;
        this.flags = call.flags();
    }

    Terminal terminal() {
        return call.terminal();
    }

    FlagValues flags() {
        return flags;
    }

    List<String> arguments() {
        return call.arguments();
    }

    /** For a request with all its tries. */
    Duration timeout() {
        return flags.duration("total-timeout");
    }

    // ---- the cluster

    /** The cluster, at the addresses that it has published itself unless {@code --no-sync}. */
    V2Cluster cluster() {
        V2Cluster cluster = unsynced();
        if (!flags.on("no-sync")) sync(cluster);
        debug("Cluster-Endpoints: " + cluster.endpoints(", "));
        return cluster;
    }

    private void sync(V2Cluster cluster) {
        debug("start to sync cluster using endpoints(" + cluster.endpoints(",") + ")");
        try {
            if (!cluster.sync(timeout())) {
                terminal().error("etcd cluster has no published client endpoints.");
                terminal()
                        .error(
                                "Try '--no-sync' if you want to access non-published client"
                                        + " endpoints("
                                        + cluster.endpoints(",")
                                        + ").");
                throw new Exit(REFUSED, "Error:  client: no endpoints available");
            }
        } catch (V2Failure e) {
            // A server that answers something else may still know keys.
            if (e.stage() != Stage.TAKEN) throw failed(BAD_CONNECTION, e);
        }
        debug("got endpoints(" + cluster.endpoints(",") + ") after sync");
    }

    /** The cluster at the addresses that were given. */
    V2Cluster unsynced() {
        List<String> endpoints = endpoints();
        Optional<Terminal> debug = flags.on("debug") ? Optional.of(terminal()) : Optional.empty();
        return new V2Cluster(
                new Access(authorization(), tls(), flags.duration("timeout"), debug), endpoints);
    }

    private void debug(String line) {
        if (flags.on("debug")) terminal().error(line);
    }

    private List<String> endpoints() {
        List<String> texts = discovered();
        if (texts.isEmpty()) {
            String given =
                    first(
                            flags.text("endpoints"),
                            variable("ETCDCTL_ENDPOINTS"),
                            flags.text("endpoint"),
                            variable("ETCDCTL_ENDPOINT"),
                            flags.text("peers"),
                            variable("ETCDCTL_PEERS"),
                            DEFAULT_ENDPOINTS);
            texts = List.of(given.split(",", -1));
        }
        return texts.stream().map(V2Session::endpoint).toList();
    }

    private static String endpoint(String text) {
        String url = text.contains("://") ? text : "http://" + text;
        try {
            GoUrl parsed = GoUrl.parse(url);
            if (!parsed.host().isEmpty() || parsed.scheme().startsWith("unix")) return url;
        } catch (BadValue e) {
            // Told below.
        }
        throw new Exit(
                ERROR, "parse " + GoText.quote(text) + ": not a URL such as http://127.0.0.1:2379");
    }

    private List<String> discovered() {
        String domain = discoveryDomain();
        if (domain.isEmpty()) return List.of();
        return DiscoveredEndpoints.of(
                domain, variable("ETCDCTL_DISCOVERY_SRV_NAME"), insecureDiscovery(), terminal());
    }

    private String discoveryDomain() {
        return first(flags.text("discovery-srv"), variable("ETCDCTL_DISCOVERY_SRV"));
    }

    private boolean insecureDiscovery() {
        return flags.on("insecure-discovery") || !variable("ETCDCTL_INSECURE_DISCOVERY").isEmpty();
    }

    private static String first(String... texts) {
        for (String text : texts) {
            if (!text.isEmpty()) return text;
        }
        return "";
    }

    private String variable(String name) {
        return call.environment().getOrDefault(name, "");
    }

    private String authorization() {
        String user = first(flags.text("username"), variable("ETCDCTL_USERNAME"));
        if (user.isEmpty()) return "";
        String both = user.contains(":") ? user : user + ":" + password("Password: ");
        return "Basic " + Base64.getEncoder().encodeToString(Bytes.toArray(both));
    }

    /** Asks for a password. */
    String password(String prompt) {
        try {
            return Credentials.ask(prompt, terminal());
        } catch (IOException e) {
            throw new Exit(ERROR, "Error reading password: " + e.getMessage());
        }
    }

    private Tls tls() {
        String ca = first(flags.text("ca-file"), variable("ETCDCTL_CA_FILE"));
        String certificate = first(flags.text("cert-file"), variable("ETCDCTL_CERT_FILE"));
        String key = first(flags.text("key-file"), variable("ETCDCTL_KEY_FILE"));
        if (certificate.isEmpty() != key.isEmpty()) {
            throw new Exit(
                    ERROR,
                    "KeyFile and CertFile must both be present[key: "
                            + key
                            + ", cert: "
                            + certificate
                            + "]");
        }
        String domain = insecureDiscovery() ? "" : discoveryDomain();
        return new Tls(
                file(ca),
                file(certificate),
                file(key),
                false,
                domain.isEmpty() ? Optional.empty() : Optional.of(domain));
    }

    private static Optional<Path> file(String name) {
        if (name.isEmpty()) return Optional.empty();
        Path path = Path.of(Bytes.toText(name));
        if (Files.isReadable(path)) return Optional.of(path);
        String why = Files.exists(path) ? "permission denied" : "no such file or directory";
        throw new Exit(ERROR, "open " + name + ": " + why);
    }

    // ---- the end

    /** A failed request, as the commands for keys tell it. */
    static Exit failed(int code, V2Failure failure) {
        String detail = failure.detail().isEmpty() ? "" : "\n" + failure.detail();
        return new Exit(code, "Error:  " + failure.getMessage() + detail);
    }

    /** An argument that is missing. */
    static Exit missing(String what) {
        return new Exit(ERROR, "Error:  " + what + " required");
    }

    /** A failed request, as the commands for members and users tell it. */
    static Exit failed(V2Failure failure) {
        return new Exit(ERROR, failure.getMessage());
    }
}
