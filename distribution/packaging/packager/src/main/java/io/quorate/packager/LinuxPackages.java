package io.quorate.packager;

import io.quorate.api.common.Product;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds the {@code .deb} and {@code .rpm} packages with {@code dpkg-deb} and {@code rpmbuild}.
 * Both have the same files and installation behaviour, defined by the templates in this package's
 * resources.
 */
final class LinuxPackages {
    private static final Pattern PLACEHOLDER = Pattern.compile("@([a-z.-]+)@");

    private LinuxPackages() {}

    /** Returns the systemd units in the {@code conf} directory of an installation. */
    static List<String> units(Product product) {
        return List.of(product.unit() + ".service", product.unit() + "-aot.service");
    }

    private static String configFile(Product product) {
        return product.configDirectory().resolve(product.configFileName()).toString();
    }

    static Path buildDeb(StagingArea staging, String architecture) throws IOException {
        Product product = staging.recipe().identity();
        Path root = createPayload(staging, "deb");
        Map<String, String> variables = templateVariables(staging.recipe());
        variables.put("architecture", architecture.replace("ppc64le", "ppc64el"));
        variables.put(
                "kibibytes",
                ExternalTools.run("du", "-sk", "--apparent-size", root.toString()).split("\t")[0]);
        Path controlDirectory = root.resolve("DEBIAN");
        FileTrees.write(controlDirectory.resolve("control"), renderTemplate("control", variables));
        FileTrees.write(controlDirectory.resolve("conffiles"), configFile(product) + "\n");
        FileTrees.normalizeModesAndTimestamps(controlDirectory);
        for (String script : List.of("preinst", "postinst", "prerm", "postrm")) {
            // It refuses to replace Debian's etcd.
            if (script.equals("preinst") && product.isRenamed()) continue;
            FileTrees.write(controlDirectory.resolve(script), renderTemplate(script, variables));
            FileTrees.setMode(controlDirectory.resolve(script), 0755);
        }
        Path file =
                staging.artifactsDirectory()
                        .resolve(
                                String.join(
                                                "_",
                                                variables.get("name"),
                                                variables.get("version"),
                                                variables.get("architecture"))
                                        + ".deb");
        runBuildTool(
                "dpkg-deb",
                "--root-owner-group",
                "-Zzstd",
                "-z3",
                "--build",
                root.toString(),
                file.toString());
        return file;
    }

    static Path buildRpm(StagingArea staging) throws IOException {
        Path root = createPayload(staging, "rpm");
        Map<String, String> variables = templateVariables(staging.recipe());
        variables.replaceAll((_, text) -> text.replace("%", "%%"));
        Path topDirectory = staging.workDirectory().resolve("rpmbuild");
        Path spec = topDirectory.resolve("package.spec");
        FileTrees.write(spec, renderTemplate("package.spec", variables));
        runBuildTool(
                "rpmbuild",
                "-bb",
                "--define=_topdir " + topDirectory,
                "--define=payload " + root,
                spec.toString());
        Path rpm = FileTrees.findFiles(topDirectory.resolve("RPMS")).getFirst();
        return Files.move(rpm, staging.artifactsDirectory().resolve(rpm.getFileName()));
    }

    private static Path createPayload(StagingArea staging, String directoryName)
            throws IOException {
        Product product = staging.recipe().identity();
        Path root = Files.createDirectory(staging.workDirectory().resolve(directoryName));
        ExternalTools.run(
                "cp",
                "--archive",
                "--link",
                staging.root().resolve("opt").toString(),
                root.toString());
        linkCommands(staging, root.resolve("usr/bin"));
        for (String unit : units(product)) {
            FileTrees.copy(
                    staging.home().resolve("conf/" + unit),
                    root.resolve("usr/lib/systemd/system/" + unit));
        }
        Path configFile = FileTrees.resolveUnder(root, configFile(product));
        FileTrees.copy(staging.home().resolve("conf/" + product.configFileName()), configFile);
        FileTrees.normalizeModesAndTimestamps(root);
        // The file may later contain passwords, and systemd reads it as root.
        FileTrees.setMode(configFile, 0600);
        return root;
    }

    private static void linkCommands(StagingArea staging, Path directory) throws IOException {
        Files.createDirectories(directory);
        for (String command : staging.commands()) {
            Files.createSymbolicLink(
                    directory.resolve(command),
                    Path.of(staging.recipe().installationPath(), "bin", command));
        }
    }

    private static Map<String, String> templateVariables(Recipe recipe) {
        Map<String, String> variables = new HashMap<>();
        variables.put("name", recipe.name());
        // dpkg and rpm sort 1.0~rc1 before 1.0, which is the intended order of 1.0-rc1.
        variables.put("version", recipe.version().replace('-', '~'));
        variables.put("title", recipe.displayName());
        variables.put("support", recipe.support().orElse(recipe.displayName() + " maintainers"));
        variables.put("license", recipe.license());
        Product product = recipe.identity();
        variables.put("unit", product.unit());
        variables.put("user", product.user());
        variables.put("directory", product.directory());
        variables.put("config-file", configFile(product));
        variables.put("conflicts", product.isRenamed() ? "" : "Conflicts: etcd");
        return variables;
    }

    /**
     * Renders a template resource. {@code @name@} is replaced by a variable, and {@code @file.sh@}
     * by the contents of that script.
     */
    static String renderTemplate(String resource, Map<String, String> variables) {
        return PLACEHOLDER
                .matcher(readResource(resource))
                .replaceAll(match -> {
                    String name = match.group(1);
                    return Matcher.quoteReplacement(
                            name.endsWith(".sh")
                                    ? renderTemplate(name, variables).strip()
                                    : variables.get(name));
                });
    }

    private static String readResource(String name) {
        try (InputStream in = LinuxPackages.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void runBuildTool(String... command) throws IOException {
        ProcessBuilder processBuilder = new ProcessBuilder(command);
        processBuilder
                .environment()
                .put("SOURCE_DATE_EPOCH", Long.toString(FileTrees.TIMESTAMP.getEpochSecond()));
        ExternalTools.run(processBuilder);
    }
}
