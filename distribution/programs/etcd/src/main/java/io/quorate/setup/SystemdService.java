package io.quorate.setup;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Platform;
import io.quorate.api.common.Product;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Installs and controls the shipped systemd units. Needs root. */
final class SystemdService {
    static final Path CONFIG_DIRECTORY = Product.CURRENT.configDirectory();
    static final Path DATA_DIRECTORY = Product.CURRENT.dataDirectory();

    /** The unit also reads the variables of Debian's etcd. */
    static final Path DEFAULTS_FILE = Path.of("/etc/default", Product.CURRENT.directory());

    private static final String USER = Product.CURRENT.user();
    static final String UNIT = Product.CURRENT.unit() + ".service";
    private static final Pattern INSTALLATION =
            Pattern.compile(
                    "(?m)^ExecStart=(/\\S+)/bin/" + Product.CURRENT.server() + " \\$DAEMON_ARGS$");

    private final Path home;

    SystemdService(Path home) {
        this.home = home;
    }

    static boolean isAvailable() {
        return Platform.isRootOnLinux() && Files.isDirectory(Path.of("/run/systemd/system"));
    }

    /**
     * Checks that the service would run this installation. Changes nothing.
     *
     * @throws ConfigException if it would not
     */
    void check() throws IOException {
        if (Stream.of("/root", "/home", "/tmp", "/var/tmp").anyMatch(home::startsWith)) {
            throw new ConfigException(
                    "the service cannot read %s; move that directory to /opt, or pass --dir to run without a service"
                            .formatted(home));
        }
        Path unit = installedUnit().orElse(shippedUnit());
        Optional<Path> installation = installationOf(unit);
        boolean isOwn =
                installation.isPresent()
                        && Files.exists(installation.get())
                        && Files.isSameFile(installation.get(), home);
        boolean isFree =
                installation.equals(installationOf(shippedUnit()))
                        && installation
                                .filter(path -> Files.notExists(path, LinkOption.NOFOLLOW_LINKS))
                                .isPresent();
        if (!isOwn && !isFree) {
            throw new ConfigException(
                    "%s runs another installation than %s; use that installation's command, or see docs/operations/replace-debian-etcd.md"
                            .formatted(unit, home));
        }
    }

    /** Returns the flags in a service's variables. */
    static List<String> daemonArguments(Map<String, String> variables) {
        return Stream.of(variables.getOrDefault("DAEMON_ARGS", "").split("\\s+"))
                .filter(flag -> !flag.isEmpty())
                .toList();
    }

    private Path shippedUnit() {
        return home.resolve("conf").resolve(UNIT);
    }

    private static Optional<Path> installedUnit() throws IOException {
        String path =
                Subprocess.run("systemctl", "show", "--property=FragmentPath", "--value", UNIT);
        return path.isEmpty() ? Optional.empty() : Optional.of(Path.of(path));
    }

    private static Optional<Path> installationOf(Path unit) throws IOException {
        return INSTALLATION
                .matcher(Files.readString(unit))
                .results()
                .map(match -> Path.of(match.group(1)))
                .findFirst();
    }

    /** Creates whatever is missing of the user, the links to the installation and the units. */
    void install() throws IOException {
        Subprocess.run(
                "sh",
                "-c",
                "getent group $0 || groupadd --system $0; getent passwd $0 || useradd --system --gid $0 --home-dir $1 --shell /usr/sbin/nologin $0",
                USER,
                DATA_DIRECTORY);
        Path installation = installationOf(installedUnit().orElse(shippedUnit())).orElseThrow();
        link(installation, home);
        for (String command : Product.CURRENT.commands()) {
            Path program = installation.resolve("bin").resolve(command);
            if (Files.exists(program) && Files.notExists(Path.of("/usr/bin", command))) {
                link(Path.of("/usr/local/bin", command), program);
            }
        }
        if (installedUnit().isEmpty()) {
            // The member's unit is last, because it shows that this step is complete.
            for (String unit : List.of(Product.CURRENT.unit() + "-aot.service", UNIT)) {
                DurableFiles.write(
                        Path.of("/etc/systemd/system", unit),
                        Files.readAllBytes(home.resolve("conf").resolve(unit)),
                        Platform.mode("rw-r--r--"));
            }
        }
        Subprocess.run("systemctl", "daemon-reload");
    }

    private static void link(Path link, Path target) throws IOException {
        if (Files.exists(link, LinkOption.NOFOLLOW_LINKS)) return;
        Path directory = link.resolve("..").normalize();
        DurableFiles.createDirectories(directory);
        Files.createSymbolicLink(link, target);
        DurableFiles.syncDirectory(directory);
    }

    /** Lets the member read, but not change, the files in a directory. */
    void shareSecrets(Path directory) throws IOException {
        Subprocess.run("chgrp", "-R", USER, directory);
        Subprocess.run("chmod", "-R", "g+rX", directory);
        Subprocess.run("chmod", "go+rx", CONFIG_DIRECTORY);
    }

    /** Takes a data directory away from the member's user, while root writes to it. */
    void takeData(Path directory) throws IOException {
        Subprocess.run("chown", "-hR", "root:", directory.toRealPath());
    }

    void handOverData(Path directory) throws IOException {
        Subprocess.run("chown", "-hR", USER + ":" + USER, directory.toRealPath());
        // The owners must be durable before the configuration is.
        Subprocess.run("sync", "-f", directory);
    }

    /** Starts the member now and at each boot, without waiting for it. */
    void start() throws IOException {
        Subprocess.run("systemctl", "enable", "--now", "--no-block", UNIT);
        Subprocess.run("sync", "-f", "/etc/systemd/system");
    }

    /** Stops the member, also for later boots. */
    void stop() throws IOException {
        if (installedUnit().isPresent()) Subprocess.run("systemctl", "disable", "--now", UNIT);
    }
}
