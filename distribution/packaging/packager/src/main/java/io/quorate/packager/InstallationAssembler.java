package io.quorate.packager;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Product;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Derives a distribution's installation directory from the base installation, and validates it by
 * running its own server binary.
 */
final class InstallationAssembler {
    /** Scripts that are removed together with their module. */
    private static final Map<String, String> SCRIPTS_BY_MODULE =
            Map.of(
                    "distribution/etcdctl", "bin/etcdctl",
                    "distribution/packager", "bin/quorate-pack");

    private static final List<String> SHIPPED_FILES =
            List.of(
                    ".dockerignore",
                    "Dockerfile",
                    "LICENSE",
                    "licenses/THIRD-PARTY.txt",
                    "plugins/README.md");

    private static final String STANDARD_NAME = "quorate";

    private final Recipe recipe;
    private final Product product;
    private final Path home;

    private InstallationAssembler(Recipe recipe, Path home) {
        this.recipe = recipe;
        this.product = recipe.identity();
        this.home = home;
    }

    /** Populates a new directory and returns its SBOM. */
    static Sbom assemble(Path baseInstallation, Recipe recipe, Path directory, Consumer<String> log)
            throws IOException {
        return new InstallationAssembler(recipe, directory).assemble(baseInstallation, log);
    }

    private Sbom assemble(Path baseInstallation, Consumer<String> log) throws IOException {
        Sbom baseSbom = Sbom.read(baseInstallation);
        copyShippedFiles(baseInstallation);
        removeModules(baseSbom);
        new Renaming(product).applyTo(home);
        if (!recipe.name().equals(STANDARD_NAME)
                || product.isRenamed()
                || product.hasOwnPorts()
                || recipe.product().isPresent()) {
            product.write(home.resolve(Product.FILE));
        }
        addJvmOptions();
        for (String plugin : recipe.plugins()) installPlugin(plugin);
        // Only now, because the recipe's plugins can be Maven artifacts.
        if (recipe.excludedModules().contains(ModuleRemover.RESOLVER_MODULE)) {
            DurableFiles.deleteTree(home.resolve("maven"));
        }
        recipe.distributionConfig().writeTo(home);
        checkDefaultPluginsInstalled();
        // The first line only says that the check has passed.
        runEtcd("check", "--defaults").lines().skip(1).forEach(log);
        applyBranding();
        addFiles();
        SbomComponent application =
                SbomComponent.of("application", recipe.name(), recipe.version())
                        .withLicense(recipe.license());
        Sbom sbom = baseSbom.forJars(application, FileTrees.findJars(home));
        sbom.write(home.resolve(Sbom.FILE_NAME));
        Licenses.write(recipe, sbom, home, log);
        return sbom;
    }

    /**
     * Installs a plugin listed in the recipe. The entry may end in {@code --sha256=HEX}, which is
     * required for a download over plain HTTP.
     */
    private void installPlugin(String plugin) throws IOException {
        int checksumOffset = plugin.lastIndexOf(" --sha256=");
        if (checksumOffset < 0) {
            runEtcd("plugins", "install", plugin);
        } else {
            runEtcd(
                    "plugins",
                    "install",
                    plugin.substring(0, checksumOffset),
                    plugin.substring(checksumOffset + 1));
        }
    }

    /**
     * Copies only the files that ship with Quorate, because a base installation that has been used
     * may also contain data, caches and plugins.
     */
    private void copyShippedFiles(Path baseInstallation) throws IOException {
        if (Product.CURRENT.isRenamed() || Product.CURRENT.hasOwnPorts()) {
            throw new PackagingException(
                    "this installation has its own names or ports; run the quorate-pack of a Quorate release");
        }
        List<Path> files = new ArrayList<>();
        for (String file : SHIPPED_FILES) files.add(baseInstallation.resolve(file));
        for (String directory : List.of("bin", "conf", "docs")) {
            files.addAll(FileTrees.findFiles(baseInstallation.resolve(directory)));
        }
        for (String directory : List.of("lib", "maven")) {
            files.addAll(FileTrees.findJars(baseInstallation.resolve(directory)));
        }
        for (Path file : files) {
            FileTrees.copy(file, home.resolve(baseInstallation.relativize(file)));
        }
    }

    private void removeModules(Sbom baseSbom) throws IOException {
        ModuleRemover.remove(recipe.excludedModules(), baseSbom, home.resolve("lib"));
        for (String module : recipe.excludedModules()) {
            if (SCRIPTS_BY_MODULE.containsKey(module)) {
                Files.deleteIfExists(home.resolve(SCRIPTS_BY_MODULE.get(module)));
            }
        }
    }

    /**
     * Checks that the default plugins are installed. The server rejects malformed defaults itself,
     * even with {@code --help}.
     */
    private void checkDefaultPluginsInstalled() throws IOException {
        boolean hasServiceHost =
                FileTrees.findJars(home.resolve("lib")).stream()
                        .anyMatch(jar ->
                                String.valueOf(jar.getFileName())
                                        .startsWith("quorate-engine-service-host-"));
        String help = runEtcd("--help");
        String pluginTable = runEtcd("plugins");
        DefaultPlugins.check(help, pluginTable, hasServiceHost);
        DefaultPlugins.checkSettings(recipe.defaults(), pluginTable);
    }

    private void applyBranding() throws IOException {
        for (String unit : LinuxPackages.units(product)) {
            Path file = home.resolve("conf").resolve(unit);
            Files.writeString(
                    file,
                    Files.readString(file)
                            .replaceAll(
                                    "(?m)^((?:ExecStart|RequiresMountsFor)=.*?)/opt/[^/\\s]+",
                                    "$1" + recipe.installationPath()));
        }
        Path unitFile = home.resolve("conf/" + product.unit() + ".service");
        if (recipe.product().isPresent()) {
            replaceLine(unitFile, "Description=", recipe.displayName().replace("%", "%%"));
        }
        replaceLine(home.resolve("conf/compose.yml"), "  image: ", recipe.image());
        Path alerts = home.resolve("conf/monitoring/alerts.yml");
        Files.writeString(
                alerts,
                Files.readString(alerts)
                        .replace(
                                "runbook_url: docs/",
                                "runbook_url: " + recipe.documentationUrl() + "docs/"));
        Path dockerfile = home.resolve("Dockerfile");
        replaceLine(dockerfile, "#   docker build -t ", recipe.image() + " .");
        replaceLine(dockerfile, "ARG INSTALLATION=", recipe.installationPath());
        setLabel(dockerfile, "title", recipe.displayName());
        setLabel(dockerfile, "version", recipe.version());
        setLabel(dockerfile, "licenses", recipe.license());
        setLabel(dockerfile, "authors", recipe.support().orElse(""));
    }

    /** Quotes each option as the java command's argument files require. */
    private void addJvmOptions() throws IOException {
        Files.write(
                home.resolve("conf/jvm.options"),
                recipe.jvmOptions().stream()
                        .map(option -> '"' + option.replaceAll("[\"\\\\]", "\\\\$0") + '"')
                        .toList(),
                StandardOpenOption.APPEND);
    }

    private void addFiles() throws IOException {
        for (var entry : recipe.files().entrySet()) {
            Path source = entry.getValue().toRealPath();
            for (Path file : FileTrees.findFiles(source)) {
                Path target = home.resolve(entry.getKey()).resolve(source.relativize(file));
                if (target.startsWith(home.resolve("bin")) && Files.exists(target)) {
                    throw new PackagingException(
                            "files: %s is one of the server's scripts; choose another name"
                                    .formatted(home.relativize(target)));
                }
                FileTrees.copy(file, target);
                if (target.startsWith(home.resolve("bin"))) FileTrees.setMode(target, 0755);
            }
        }
    }

    private static void setLabel(Path dockerfile, String name, String value) throws IOException {
        replaceLine(
                dockerfile,
                "LABEL org.opencontainers.image." + name + "=",
                '"' + value.replaceAll("[\"$\\\\]", "\\\\$0") + '"');
    }

    private static void replaceLine(Path file, String prefix, String value) throws IOException {
        Files.write(
                file,
                Files.readAllLines(file).stream()
                        .map(line -> line.startsWith(prefix) ? prefix + value : line)
                        .toList());
    }

    private String runEtcd(String... args) throws IOException {
        ProcessBuilder etcd =
                new ProcessBuilder(home.resolve("bin").resolve(product.server()).toString());
        etcd.command().addAll(List.of(args));
        etcd.environment().put("JAVA_HOME", System.getProperty("java.home"));
        etcd.environment().put(product.launcherVariable("AOT"), "off");
        etcd.environment()
                .putIfAbsent(product.launcherVariable("JAVA_OPTS"), "-XX:TieredStopAtLevel=1");
        return ExternalTools.run(etcd.directory(recipe.directory().toFile()));
    }
}
