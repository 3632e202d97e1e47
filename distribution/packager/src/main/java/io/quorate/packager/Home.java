package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Makes the folder of a distribution out of ours, and has its own server judge the result. */
final class Home {
    /** Scripts that go when their module does. */
    private static final Map<String, String> SCRIPTS =
            Map.of(
                    "distribution/etcdctl", "bin/etcdctl",
                    "distribution/etcdutl", "bin/etcdutl",
                    "distribution/packager", "bin/quorate-pack");

    /** A flag that names a plugin, as {@code etcd --help} shows it with its default. */
    private static final Pattern CHOICE =
            Pattern.compile(
                    "--(storage-log|storage-state|transport|discovery-plugin|audit-plugin) '([^ ']+)'");

    private final Recipe recipe;
    private final Path home;

    private Home(Recipe recipe, Path home) {
        this.recipe = recipe;
        this.home = home;
    }

    /** Fills a new folder, and tells what is in it. */
    static Sbom assemble(Path base, Recipe recipe, Path folder) throws IOException {
        return new Home(recipe, folder).assemble(base);
    }

    private Sbom assemble(Path base) throws IOException {
        Sbom ours = Sbom.of(base);
        copy(base);
        leaveOut(ours);
        for (String plugin : recipe.plugins()) install(plugin);
        recipe.distribution().writeTo(home);
        checkDefaults();
        rename();
        Sbom sbom = ours.describing(recipe, Trees.jars(home));
        sbom.write(home.resolve(Sbom.FILE));
        Licenses.write(base, recipe, home);
        return sbom;
    }

    /** The entry may end in {@code --sha256=HEX}, which plain HTTP requires. */
    private void install(String plugin) throws IOException {
        int checksum = plugin.lastIndexOf(" --sha256=");
        if (checksum < 0) {
            etcd("plugins", "install", plugin);
        } else {
            etcd(
                    "plugins",
                    "install",
                    plugin.substring(0, checksum),
                    plugin.substring(checksum + 1));
        }
    }

    /** The base may have been used: its data, caches and plugins are not part of a product. */
    private void copy(Path base) throws IOException {
        List<Path> files =
                new ArrayList<>(
                        List.of(base.resolve("LICENSE"), base.resolve("plugins/README.md")));
        for (String folder : List.of("bin", "conf")) {
            files.addAll(Trees.files(base.resolve(folder)));
        }
        for (String folder : List.of("lib", "maven")) {
            files.addAll(Trees.jars(base.resolve(folder)));
        }
        files.add(base.resolve("lib/jars.sha256"));
        for (Path file : files) Trees.copy(file, home.resolve(base.relativize(file)));
    }

    private void leaveOut(Sbom ours) throws IOException {
        Modules.remove(recipe.without(), ours, home.resolve("lib"));
        for (String module : recipe.without()) {
            if (SCRIPTS.containsKey(module)) {
                Files.deleteIfExists(home.resolve(SCRIPTS.get(module)));
            }
        }
    }

    /** The server itself refuses a default of the wrong form, also when it is asked for help. */
    private void checkDefaults() throws IOException {
        Matcher choice = CHOICE.matcher(etcd("--help"));
        List<String> plugins = etcd("plugins").lines().map(line -> line.split(" ")[0]).toList();
        while (choice.find()) {
            if (plugins.contains(choice.group(2))) continue;
            throw new PackException(
                    "the default of --%s is \"%s\", but the plugins are %s; add it, or name another in defaults"
                            .formatted(
                                    choice.group(1), choice.group(2), String.join(", ", plugins)));
        }
    }

    private void rename() throws IOException {
        Path unit = home.resolve("conf/etcd.service");
        replace(unit, "ExecStart=", recipe.home() + "/bin/etcd");
        if (recipe.product().isPresent()) {
            replace(unit, "Description=", recipe.title().replace("%", "%%"));
        }
        replace(
                home.resolve("conf/compose.yml"),
                "  image: ",
                recipe.name() + ":" + recipe.version());
    }

    private static void replace(Path file, String start, String rest) throws IOException {
        Files.write(
                file,
                Files.readAllLines(file).stream()
                        .map(line -> line.startsWith(start) ? start + rest : line)
                        .toList());
    }

    private String etcd(String... words) throws IOException {
        ProcessBuilder etcd = new ProcessBuilder(home.resolve("bin/etcd").toString());
        etcd.command().addAll(List.of(words));
        etcd.environment().put("JAVA_HOME", System.getProperty("java.home"));
        etcd.environment().put("QUORATE_AOT", "off");
        etcd.environment().putIfAbsent("QUORATE_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        return Tools.run(etcd.directory(recipe.folder().toFile()));
    }
}
