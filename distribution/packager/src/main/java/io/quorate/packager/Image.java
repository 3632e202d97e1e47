package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The container image, as {@code docker save} writes one: an OCI layout with Docker's older {@code
 * manifest.json} beside it, and layers that are not compressed. It is laid out as etcd's (PK-06).
 */
final class Image {
    /** The number that "distroless" images give their user without privileges. */
    private static final int USER = 65532;

    private static final String TYPE = "application/vnd.oci.image.";

    private final Stage stage;
    private final Recipe recipe;
    private final Path layout;

    private Image(Stage stage) {
        this.stage = stage;
        this.recipe = stage.recipe();
        this.layout = stage.work().resolve("image");
    }

    /** A file of the layout, which is found by its checksum. */
    private record Blob(String type, String sha256, long bytes) {
        String digest() {
            return "sha256:" + sha256;
        }

        String path() {
            return "blobs/sha256/" + sha256;
        }

        Map<String, Object> descriptor() {
            return Map.of("mediaType", TYPE + type, "digest", digest(), "size", bytes);
        }
    }

    /** Packs the root of the stage, and returns the archive. */
    static Path write(Stage stage) throws IOException {
        return new Image(stage).write();
    }

    private Path write() throws IOException {
        Files.createDirectories(layout.resolve("blobs/sha256"));
        List<Blob> layers = layers();
        Blob config = json("config.v1+json", config(layers));
        index(json("manifest.v1+json", manifest(config, layers)));
        List<String> paths = layers.stream().map(Blob::path).toList();
        Json.write(
                layout.resolve("manifest.json"),
                List.of(
                        Map.of(
                                "Config",
                                config.path(),
                                "RepoTags",
                                List.of(tag()),
                                "Layers",
                                paths)));
        Path archive =
                stage.results()
                        .resolve(
                                stage.release()
                                        + "-linux-"
                                        + JavaRuntime.architecture()
                                        + "-image.tar");
        Tools.tar(archive, layout, "oci-layout", "index.json", "manifest.json", "blobs");
        return archive;
    }

    /** What changes least comes first, so that releases share layers. */
    private List<Blob> layers() throws IOException {
        furnish(stage.root());
        String home = "." + recipe.home();
        return List.of(
                layer(stage.root(), "--exclude=" + home + "/*", "."),
                layer(
                        volumes(),
                        "--owner=" + USER,
                        "--group=" + USER,
                        "./etcd-data",
                        "./var/lib/etcd"),
                layer(stage.root(), home + "/runtime"),
                layer(stage.root(), "--exclude=" + home + "/runtime", home));
    }

    private void furnish(Path root) throws IOException {
        stage.linkCommands(root.resolve("usr/local/bin"));
        Trees.write(
                root.resolve("etc/passwd"),
                "root:x:0:0::/:/bin/sh\netcd:x:%s:%s::/var/lib/etcd:/bin/sh\n"
                        .formatted(USER, USER));
        Trees.write(root.resolve("etc/group"), "root:x:0:\netcd:x:" + USER + ":\n");
        Files.createDirectories(root.resolve("var/lib"));
        Trees.normalize(root);
        Trees.setMode(root.resolve("tmp"), 01777);
    }

    /** A new volume takes its owner from the folder that it is mounted on (PK-08). */
    private Path volumes() throws IOException {
        Path root = stage.work().resolve("volumes");
        Path working = Files.createDirectories(root.resolve("var/lib/etcd"));
        // Manuals from the time when the working directory was / run "bin/sh" (SD-68).
        Files.createSymbolicLink(working.resolve("bin"), Path.of("/bin"));
        Trees.setMode(working, 0755);
        Trees.setMode(Files.createDirectory(root.resolve("etcd-data")), 0700);
        return root;
    }

    private Map<String, Object> config(List<Blob> layers) {
        Map<String, String> labels = new HashMap<>();
        labels.put("org.opencontainers.image.title", recipe.title());
        labels.put("org.opencontainers.image.version", recipe.version());
        labels.put("org.opencontainers.image.licenses", recipe.license());
        recipe.support().ifPresent(text -> labels.put("org.opencontainers.image.authors", text));
        Map<String, Object> process = new HashMap<>();
        process.put("User", USER + ":" + USER);
        process.put("Cmd", List.of("/usr/local/bin/etcd"));
        process.put("WorkingDir", "/var/lib/etcd");
        process.put("Env", List.of("PATH=/usr/local/bin:/usr/bin", "LANG=C.UTF-8"));
        process.put("ExposedPorts", Map.of("2379/tcp", Map.of(), "2380/tcp", Map.of()));
        process.put("Labels", labels);
        List<String> digests = layers.stream().map(Blob::digest).toList();
        return Map.ofEntries(
                Map.entry("created", Trees.TIME.toString()),
                Map.entry("os", "linux"),
                Map.entry("architecture", JavaRuntime.architecture()),
                Map.entry("config", process),
                Map.entry("rootfs", Map.of("type", "layers", "diff_ids", digests)));
    }

    private static Map<String, Object> manifest(Blob config, List<Blob> layers) {
        return Map.ofEntries(
                Map.entry("schemaVersion", 2),
                Map.entry("mediaType", TYPE + "manifest.v1+json"),
                Map.entry("config", config.descriptor()),
                Map.entry("layers", layers.stream().map(Blob::descriptor).toList()));
    }

    private void index(Blob manifest) throws IOException {
        Map<String, String> names = new HashMap<>();
        names.put("org.opencontainers.image.ref.name", recipe.version());
        // containerd keeps a name as it is written here, and looks a short one up in this form.
        names.put("io.containerd.image.name", "docker.io/library/" + tag());
        Map<String, Object> named = new HashMap<>(manifest.descriptor());
        named.put("annotations", names);
        Json.write(
                layout.resolve("index.json"),
                Map.of("schemaVersion", 2, "manifests", List.of(named)));
        Json.write(layout.resolve("oci-layout"), Map.of("imageLayoutVersion", "1.0.0"));
    }

    private String tag() {
        return recipe.name() + ":" + recipe.version();
    }

    private Blob layer(Path root, String... what) throws IOException {
        Path file = stage.work().resolve("blob");
        Tools.tar(file, root, what);
        return store("layer.v1.tar", file);
    }

    private Blob json(String type, Object value) throws IOException {
        return store(type, Json.write(stage.work().resolve("blob"), value));
    }

    private Blob store(String type, Path file) throws IOException {
        Blob blob = new Blob(type, Trees.sha256(file), Files.size(file));
        Files.move(file, layout.resolve(blob.path()));
        return blob;
    }
}
