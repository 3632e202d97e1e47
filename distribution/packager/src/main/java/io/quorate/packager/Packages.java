package io.quorate.packager;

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
 * The {@code .deb} and the {@code .rpm}. They have the same files and do the same when they are
 * installed; the resources beside this class say what. Each is written by its system's own tool.
 */
final class Packages {
    private static final String CONFIGURATION = "/etc/etcd/etcd.conf";
    private static final Pattern PLACEHOLDER = Pattern.compile("@([a-z.]+)@");

    private Packages() {}

    static Path deb(Stage stage) throws IOException {
        Path root = payload(stage, "deb");
        Map<String, String> words = words(stage.recipe());
        words.put("architecture", JavaRuntime.architecture().replace("ppc64le", "ppc64el"));
        words.put(
                "kibibytes",
                Tools.run("du", "-sk", "--apparent-size", root.toString()).split("\t")[0]);
        Path control = root.resolve("DEBIAN");
        Trees.write(control.resolve("control"), fill("control", words));
        Trees.write(control.resolve("conffiles"), CONFIGURATION + "\n");
        Trees.normalize(control);
        for (String script : List.of("preinst", "postinst", "prerm", "postrm")) {
            Trees.write(control.resolve(script), fill(script, words));
            Trees.setMode(control.resolve(script), 0755);
        }
        Path file =
                stage.results()
                        .resolve(
                                String.join(
                                                "_",
                                                words.get("name"),
                                                words.get("version"),
                                                words.get("architecture"))
                                        + ".deb");
        build(
                "dpkg-deb",
                "--root-owner-group",
                "-Zzstd",
                "-z3",
                "--build",
                root.toString(),
                file.toString());
        return file;
    }

    static Path rpm(Stage stage) throws IOException {
        Path root = payload(stage, "rpm");
        Map<String, String> words = words(stage.recipe());
        words.replaceAll((_, text) -> text.replace("%", "%%"));
        Path top = stage.work().resolve("rpmbuild");
        Path spec = top.resolve("package.spec");
        Trees.write(spec, fill("package.spec", words));
        build(
                "rpmbuild",
                "-bb",
                "--define=_topdir " + top,
                "--define=payload " + root,
                spec.toString());
        Path made = Trees.files(top.resolve("RPMS")).getFirst();
        return Files.move(made, stage.results().resolve(made.getFileName()));
    }

    private static Path payload(Stage stage, String name) throws IOException {
        Path root = Files.createDirectory(stage.work().resolve(name));
        Tools.run(
                "cp",
                "--archive",
                "--link",
                stage.root().resolve("opt").toString(),
                root.toString());
        stage.linkCommands(root.resolve("usr/bin"));
        Trees.copy(
                stage.home().resolve("conf/etcd.service"),
                root.resolve("usr/lib/systemd/system/etcd.service"));
        Path configuration = Trees.inside(root, CONFIGURATION);
        Trees.copy(stage.home().resolve("conf/etcd.conf"), configuration);
        Trees.normalize(root);
        // It may come to hold passwords, and systemd reads it as root.
        Trees.setMode(configuration, 0600);
        return root;
    }

    private static Map<String, String> words(Recipe recipe) {
        Map<String, String> words = new HashMap<>();
        words.put("name", recipe.name());
        // Both systems sort 1.0~rc1 before 1.0, which is what 1.0-rc1 means.
        words.put("version", recipe.version().replace('-', '~'));
        words.put("title", recipe.title());
        words.put("support", recipe.support().orElse("The makers of " + recipe.title()));
        words.put("license", recipe.license());
        return words;
    }

    /** A resource in which {@code @word@} stands for a word, and {@code @file.sh@} for a script. */
    static String fill(String resource, Map<String, String> words) {
        return PLACEHOLDER
                .matcher(resource(resource))
                .replaceAll(found -> {
                    String name = found.group(1);
                    return Matcher.quoteReplacement(
                            name.endsWith(".sh") ? resource(name).strip() : words.get(name));
                });
    }

    private static String resource(String name) {
        try (InputStream in = Packages.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void build(String... command) throws IOException {
        ProcessBuilder tool = new ProcessBuilder(command);
        tool.environment().put("SOURCE_DATE_EPOCH", Long.toString(Trees.TIME.getEpochSecond()));
        Tools.run(tool);
    }
}
