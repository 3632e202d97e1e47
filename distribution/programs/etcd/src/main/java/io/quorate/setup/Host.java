package io.quorate.setup;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_MODE;
import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_RETENTION;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_STATE;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.FeatureSettings.MAX_LEARNERS;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.PluginSettings.MEMBERSHIP_SECRET_FILE;
import static io.quorate.engine.settings.PluginSettings.PROMOTE_LEARNERS;
import static io.quorate.engine.settings.SecuritySettings.CA_KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_CERT_AUTH;
import static io.quorate.engine.settings.SecuritySettings.KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.TRUSTED_CA_FILE;
import static io.quorate.server.config.EnvironmentVariables.variableName;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Platform;
import io.quorate.api.common.Product;
import io.quorate.api.common.TextFiles;
import io.quorate.api.tls.CertificateAuthority;
import io.quorate.api.tls.CredentialsDirectory;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.settings.Setting;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The configuration and the secrets of the member on this host.
 *
 * <pre>
 * etcd.conf       the settings; they are written last
 * etcd.conf.new   the same, while the setup is incomplete
 * cluster/        the CA and the membership secret, which all hosts share
 * admin/          the credentials of root
 * data/           the data directory, unless there is a service
 * </pre>
 */
final class Host implements AutoCloseable {
    /** The variables with which someone has configured a member in another way. */
    private static final Pattern CLUSTER_VARIABLE =
            Pattern.compile(
                    Product.CURRENT.serverPrefix()
                            + "_(NAME|CONFIG_FILE|WAL_DIR|AUTO_TLS|(INITIAL|DISCOVERY|PEER|MEMBERSHIP).*|(LISTEN|ADVERTISE)_(CLIENT|PEER)_URLS|(CERT|KEY|TRUSTED_CA)_FILE)");

    private final Path home;
    private final Path directory;
    private final Optional<SystemdService> service;
    private final Map<String, String> environment;
    private final EnvironmentFile settings;
    private final Map<String, String> inherited;
    private final boolean isComplete;
    private final boolean isJoining;
    private @Nullable FileChannel lock;

    /**
     * Reads what earlier commands have left. Changes nothing.
     *
     * @param chosenDirectory where to keep the files of a member without a service
     * @throws ConfigException if the host has the configuration or the data of another member
     */
    Host(Path home, Optional<Path> chosenDirectory, Map<String, String> environment)
            throws IOException {
        this.home = home;
        this.environment = environment;
        service =
                chosenDirectory.isEmpty() && SystemdService.isAvailable()
                        ? Optional.of(new SystemdService(home))
                        : Optional.empty();
        directory =
                service.isPresent()
                        ? SystemdService.CONFIG_DIRECTORY
                        : chosenDirectory
                                .orElseGet(() ->
                                        Path.of(
                                                environment.getOrDefault("HOME", "."),
                                                "." + Product.CURRENT.directory()))
                                .toAbsolutePath()
                                .normalize();
        if (service.isPresent()) service.get().check();
        inherited =
                service.isPresent()
                        ? EnvironmentFile.read(SystemdService.DEFAULTS_FILE).variables()
                        : Map.of();
        requireNoOtherMember(inherited, SystemdService.DEFAULTS_FILE);
        EnvironmentFile current =
                EnvironmentFile.read(
                        Files.exists(configFile())
                                ? configFile()
                                : home.resolve("conf").resolve(Product.CURRENT.configFileName()));
        isComplete = current.get(CA_KEY_FILE).isPresent();
        if (!isComplete) requireNoOtherMember(current.variables(), configFile());
        // Until there is data, a repeated command may choose other settings.
        EnvironmentFile pending = EnvironmentFile.read(pendingFile());
        boolean isFounding = !isComplete && pending.get(INITIAL_CLUSTER_TOKEN).isPresent();
        isJoining = !isComplete && !isFounding && pending.get(CA_KEY_FILE).isPresent();
        settings = isFounding && hasData(current) ? pending : current;
        if (!isConfigured() && hasData()) {
            throw new ConfigException(
                    "%s holds the data of another member; move it away, or choose another host"
                            .formatted(dataDirectory()));
        }
    }

    private static void requireNoOtherMember(Map<String, String> variables, Path file) {
        for (String name : variables.keySet()) {
            if (CLUSTER_VARIABLE.matcher(name).matches()) {
                throw new ConfigException(
                        "%s configures another member, with %s; move that file away, or choose another host"
                                .formatted(file, name));
            }
        }
    }

    Path home() {
        return home;
    }

    Optional<SystemdService> service() {
        return service;
    }

    Path configFile() {
        return directory.resolve(Product.CURRENT.configFileName());
    }

    private Path pendingFile() {
        return directory.resolve(Product.CURRENT.configFileName() + ".new");
    }

    Path secretsDirectory() {
        return directory.resolve("cluster");
    }

    private Path secretFile() {
        return pathOf(MEMBERSHIP_SECRET_FILE, "membership.secret");
    }

    private Path caFile() {
        return pathOf(TRUSTED_CA_FILE, "ca.pem");
    }

    private Path caKeyFile() {
        return pathOf(CA_KEY_FILE, "ca.key");
    }

    private Path pathOf(Setting<?> variable, String defaultName) {
        return settings.get(variable).map(Path::of).orElse(secretsDirectory().resolve(defaultName));
    }

    CredentialsDirectory administrator() {
        return new CredentialsDirectory(directory.resolve("admin"));
    }

    Path dataDirectory() {
        return dataDirectory(settings);
    }

    private Path dataDirectory(EnvironmentFile file) {
        return file.get(DATA_DIR)
                .or(() -> Optional.ofNullable(inherited.get(variableName(DATA_DIR))))
                .map(Path::of)
                .orElse(
                        service.isPresent()
                                ? SystemdService.DATA_DIRECTORY
                                : directory.resolve("data"));
    }

    /** Returns whether a member has data here, in any format. */
    boolean hasData() {
        return hasData(settings);
    }

    private boolean hasData(EnvironmentFile file) {
        DataDirectory.requireNoMisplacedData(dataDirectory(file));
        return !MemberLayout.of(dataDirectory(file)).isEmpty();
    }

    /** Returns whether the member's settings are fixed. */
    boolean isConfigured() {
        return settings.get(CA_KEY_FILE).isPresent();
    }

    /** Returns whether a command has finished the configuration. */
    boolean isComplete() {
        return isComplete;
    }

    /** Returns whether an unfinished {@code etcd join} has left the secrets of its cluster. */
    boolean isJoining() {
        return isJoining;
    }

    /** Returns the directory with all files but the data of a service. */
    Path directory() {
        return directory;
    }

    /** Returns all variables of the member. */
    Map<String, String> variables() {
        Map<String, String> variables = new HashMap<>(inherited);
        variables.putAll(settings.variables());
        return variables;
    }

    String variable(Setting<?> name) {
        return settings.get(name)
                .orElseThrow(() ->
                        new ConfigException(
                                "%s lacks %s; add it".formatted(configFile(), variableName(name))));
    }

    MemberUrl url(Setting<?> variable) {
        return MemberUrl.parseList(variable(variable)).getFirst();
    }

    MemberUrl peerUrl() {
        return url(INITIAL_ADVERTISE_PEER_URLS);
    }

    MemberUrl clientUrl() {
        return url(ADVERTISE_CLIENT_URLS);
    }

    /** Chooses the settings of a new member, without writing them. */
    void configure(HostAddress address) {
        settings.addComment(
                Product.CURRENT.rename(
                        "From \"etcd init\" or \"etcd join\". docs/reference/flags.md explains each variable."));
        settings.set(NAME, address.memberName());
        settings.set(DATA_DIR, dataDirectory());
        settings.set(LISTEN_CLIENT_URLS, address.listenClientUrl());
        settings.set(ADVERTISE_CLIENT_URLS, address.clientUrl());
        settings.set(LISTEN_PEER_URLS, address.listenPeerUrl());
        settings.set(INITIAL_ADVERTISE_PEER_URLS, address.peerUrl());
        settings.set(MEMBERSHIP_SECRET_FILE, secretFile());
        settings.set(CLIENT_CERT_AUTH, true);
        settings.set(TRUSTED_CA_FILE, caFile());
        settings.set(CA_KEY_FILE, caKeyFile());
        Path fixtures = MemberLayout.of(dataDirectory()).fixturesDir();
        settings.set(CERT_FILE, fixtures.resolve("server.pem"));
        settings.set(KEY_FILE, fixtures.resolve("server.key"));
        if (!variables().containsKey(variableName(AUTO_COMPACTION_RETENTION))) {
            settings.set(AUTO_COMPACTION_MODE, "bounded");
            settings.set(AUTO_COMPACTION_RETENTION, "1h");
        }
        settings.set(PROMOTE_LEARNERS, true);
        settings.setIfAbsent(variableName(MAX_LEARNERS), 8);
        if (environment.containsKey("JAVA_HOME") && Files.notExists(home.resolve("runtime"))) {
            settings.setIfAbsent("JAVA_HOME", System.getProperty("java.home"));
        }
        // A member that has lost its data must not found a new cluster.
        settings.set(INITIAL_CLUSTER_STATE, "existing");
        settings.set(INITIAL_CLUSTER, address.memberName() + "=" + address.peerUrl());
    }

    void set(Setting<?> variable, String value) {
        settings.set(variable, value);
    }

    /** Fails if the member's ports are in use. */
    void requireFreePorts() {
        for (Setting<?> variable : List.of(LISTEN_CLIENT_URLS, LISTEN_PEER_URLS)) {
            MemberUrl url = url(variable);
            try (var socket = new ServerSocket()) {
                socket.bind(url.address());
            } catch (IOException e) {
                throw new ConfigException(
                        "cannot listen on %s: %s; stop the program that uses the port, or pass --client-port and --peer-port"
                                .formatted(url.hostPort(), e.getMessage()),
                        e);
            }
        }
        if (url(LISTEN_CLIENT_URLS).isSameSocket(url(LISTEN_PEER_URLS))) {
            throw new ConfigException(
                    "the client port and the peer port are the same; choose two ports");
        }
    }

    Optional<String> readSecret() throws IOException {
        return Files.exists(secretFile())
                ? Optional.of(TextFiles.readSecret(secretFile()))
                : Optional.empty();
    }

    Optional<CertificateAuthority> readAuthority() throws IOException, GeneralSecurityException {
        return Files.exists(caFile())
                ? Optional.of(CertificateAuthority.read(caFile(), caKeyFile()))
                : Optional.empty();
    }

    /** Takes the host's lock, and writes all but the final settings. Replaces no CA. */
    void prepare(CertificateAuthority authority, String secret)
            throws IOException, GeneralSecurityException {
        DurableFiles.createDirectories(directory, Platform.ownerOnlyDirectory());
        lock =
                FileChannel.open(
                        directory.resolve(".lock"),
                        Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                        Platform.ownerOnlyFile());
        if (lock.tryLock() == null
                || isComplete != EnvironmentFile.read(configFile()).get(CA_KEY_FILE).isPresent()) {
            throw new ConfigException(
                    "another command is setting up %s; wait for it, and try again"
                            .formatted(directory));
        }
        if (!isComplete) settings.write(pendingFile());
        DurableFiles.createDirectories(secretsDirectory(), Platform.ownerOnlyDirectory());
        if (!readSecret().equals(Optional.of(secret))) {
            DurableFiles.write(secretFile(), (secret + "\n").getBytes(UTF_8));
        }
        if (Files.notExists(caFile())) {
            DurableFiles.write(caKeyFile(), authority.keyPem().getBytes(UTF_8));
            DurableFiles.write(caFile(), authority.certificatesPem().getBytes(UTF_8));
        }
        CredentialsDirectory administrator = administrator();
        // The certificate lies beside the CA's key, so a shorter life would protect nothing.
        administrator.write(authority, "root", List.of(clientUrl().text()), authority.notAfter());
        link(administrator.caKeyFile(), caKeyFile());
        if (service.isPresent()) {
            service.get().install();
            service.get().shareSecrets(secretsDirectory());
        }
    }

    private static void link(Path link, Path target) throws IOException {
        if (Files.exists(link)) return;
        Files.deleteIfExists(link);
        Files.createSymbolicLink(link, target);
    }

    /** Writes the final settings, and starts the service if there is one. */
    void commit() throws IOException {
        settings.write(configFile());
        Files.deleteIfExists(pendingFile());
        if (service.isPresent()) {
            service.get().start();
            return;
        }
        Optional<CredentialsDirectory> defaults = userDefaults();
        if (defaults.isEmpty()) return;
        Path parent = defaults.get().path().resolve("..").normalize();
        try {
            DurableFiles.createDirectories(parent, Platform.ownerOnlyDirectory());
            link(defaults.get().path(), administrator().path());
        } catch (IOException readOnlyHome) {
            // The output then names the flag for etcdctl.
            return;
        }
    }

    private Optional<CredentialsDirectory> userDefaults() {
        return CredentialsDirectory.ofUser(environment.getOrDefault("HOME", ""));
    }

    /** Returns the command with which this user administers the cluster. */
    String etcdctlCommand() throws IOException {
        Path own = administrator().path();
        Optional<Path> chosen =
                userDefaults().map(CredentialsDirectory::path).filter(Files::exists);
        boolean isDefault =
                chosen.isPresent() ? Files.isSameFile(chosen.get(), own) : service.isPresent();
        return isDefault
                ? Product.CURRENT.client()
                : Product.CURRENT.client()
                        + " --credentials "
                        + EnvironmentFile.quote(own.toString());
    }

    /** Returns the shell command that starts a member without a service. */
    String startCommand() {
        return "sh -ac '. \"$0\" && exec \"$1\"' %s %s"
                .formatted(
                        EnvironmentFile.quote(configFile().toString()),
                        EnvironmentFile.quote(
                                home.resolve("bin").resolve(Product.CURRENT.server()).toString()));
    }

    @Override
    public void close() throws IOException {
        if (lock != null) lock.close();
    }
}
