package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes the container image in the format of {@code docker save}: an OCI image layout with
 * uncompressed layers, plus Docker's legacy {@code manifest.json}. Paths inside the image match
 * those of etcd's image.
 */
final class ContainerImage {
    /** The UID of the non-root user in distroless images. */
    private static final int NONROOT_UID = 65532;

    private static final String MEDIA_TYPE_PREFIX = "application/vnd.oci.image.";

    private final StagingArea staging;
    private final Recipe recipe;
    private final Path layoutDirectory;

    private ContainerImage(StagingArea staging) {
        this.staging = staging;
        this.recipe = staging.recipe();
        this.layoutDirectory = staging.workDirectory().resolve("image");
    }

    /** A content-addressed file in the OCI layout. */
    private record Blob(String type, String sha256, long bytes) {
        String digest() {
            return "sha256:" + sha256;
        }

        String path() {
            return "blobs/sha256/" + sha256;
        }

        Map<String, Object> descriptor() {
            return Map.of("mediaType", MEDIA_TYPE_PREFIX + type, "digest", digest(), "size", bytes);
        }
    }

    /** Builds the image from the staging root and returns the archive. */
    static Path write(StagingArea staging) throws IOException {
        return new ContainerImage(staging).write();
    }

    private Path write() throws IOException {
        Files.createDirectories(layoutDirectory.resolve("blobs/sha256"));
        List<Blob> layers = writeLayers();
        Blob config = writeJsonBlob("config.v1+json", config(layers));
        writeIndex(writeJsonBlob("manifest.v1+json", manifest(config, layers)));
        List<String> paths = layers.stream().map(Blob::path).toList();
        JsonFiles.write(
                layoutDirectory.resolve("manifest.json"),
                List.of(
                        Map.of(
                                "Config",
                                config.path(),
                                "RepoTags",
                                List.of(tag()),
                                "Layers",
                                paths)));
        Path archive =
                staging.artifactsDirectory()
                        .resolve(
                                staging.releaseName()
                                        + "-linux-"
                                        + JavaRuntime.architecture()
                                        + "-image.tar");
        ExternalTools.tar(
                archive, layoutDirectory, "oci-layout", "index.json", "manifest.json", "blobs");
        return archive;
    }

    /** Builds the layers, least frequently changed first, so that releases can share them. */
    private List<Blob> writeLayers() throws IOException {
        addSystemFiles(staging.root());
        String home = "." + recipe.installationPath();
        return List.of(
                writeLayer(staging.root(), "--exclude=" + home + "/*", "."),
                writeLayer(
                        createVolumeMountPoints(),
                        "--owner=" + NONROOT_UID,
                        "--group=" + NONROOT_UID,
                        "./etcd-data",
                        "./var/lib/etcd"),
                writeLayer(staging.root(), home + "/runtime"),
                writeLayer(staging.root(), "--exclude=" + home + "/runtime", home));
    }

    private void addSystemFiles(Path root) throws IOException {
        staging.linkCommands(root.resolve("usr/local/bin"));
        FileTrees.write(
                root.resolve("etc/passwd"),
                "root:x:0:0::/:/bin/sh\netcd:x:%s:%s::/var/lib/etcd:/bin/sh\n"
                        .formatted(NONROOT_UID, NONROOT_UID));
        FileTrees.write(root.resolve("etc/group"), "root:x:0:\netcd:x:" + NONROOT_UID + ":\n");
        Files.createDirectories(root.resolve("var/lib"));
        FileTrees.normalizeModesAndTimestamps(root);
        FileTrees.setMode(root.resolve("tmp"), 01777);
    }

    /** Creates the volume mount points. A new volume inherits the owner of its mount point. */
    private Path createVolumeMountPoints() throws IOException {
        Path root = staging.workDirectory().resolve("volumes");
        Path workingDirectory = Files.createDirectories(root.resolve("var/lib/etcd"));
        // Older guides run the relative path "bin/sh", which assumes that the working directory is
        // /. This link keeps them working.
        Files.createSymbolicLink(workingDirectory.resolve("bin"), Path.of("/bin"));
        FileTrees.setMode(workingDirectory, 0755);
        FileTrees.setMode(Files.createDirectory(root.resolve("etcd-data")), 0700);
        return root;
    }

    private Map<String, Object> config(List<Blob> layers) {
        Map<String, String> labels = new HashMap<>();
        labels.put("org.opencontainers.image.title", recipe.displayName());
        labels.put("org.opencontainers.image.version", recipe.version());
        labels.put("org.opencontainers.image.licenses", recipe.license());
        recipe.support().ifPresent(text -> labels.put("org.opencontainers.image.authors", text));
        Map<String, Object> runtimeConfig = new HashMap<>();
        runtimeConfig.put("User", NONROOT_UID + ":" + NONROOT_UID);
        runtimeConfig.put("Cmd", List.of("/usr/local/bin/etcd"));
        runtimeConfig.put("WorkingDir", "/var/lib/etcd");
        runtimeConfig.put("Env", List.of("PATH=/usr/local/bin:/usr/bin", "LANG=C.UTF-8"));
        runtimeConfig.put("ExposedPorts", Map.of("2379/tcp", Map.of(), "2380/tcp", Map.of()));
        runtimeConfig.put("Labels", labels);
        List<String> digests = layers.stream().map(Blob::digest).toList();
        return Map.ofEntries(
                Map.entry("created", FileTrees.TIMESTAMP.toString()),
                Map.entry("os", "linux"),
                Map.entry("architecture", JavaRuntime.architecture()),
                Map.entry("config", runtimeConfig),
                Map.entry("rootfs", Map.of("type", "layers", "diff_ids", digests)));
    }

    private static Map<String, Object> manifest(Blob config, List<Blob> layers) {
        return Map.ofEntries(
                Map.entry("schemaVersion", 2),
                Map.entry("mediaType", MEDIA_TYPE_PREFIX + "manifest.v1+json"),
                Map.entry("config", config.descriptor()),
                Map.entry("layers", layers.stream().map(Blob::descriptor).toList()));
    }

    private void writeIndex(Blob manifest) throws IOException {
        Map<String, String> annotations = new HashMap<>();
        annotations.put("org.opencontainers.image.ref.name", recipe.version());
        // containerd stores this name verbatim, but expands short names to this form on lookup.
        annotations.put("io.containerd.image.name", "docker.io/library/" + tag());
        Map<String, Object> descriptor = new HashMap<>(manifest.descriptor());
        descriptor.put("annotations", annotations);
        JsonFiles.write(
                layoutDirectory.resolve("index.json"),
                Map.of("schemaVersion", 2, "manifests", List.of(descriptor)));
        JsonFiles.write(
                layoutDirectory.resolve("oci-layout"), Map.of("imageLayoutVersion", "1.0.0"));
    }

    private String tag() {
        return recipe.name() + ":" + recipe.version();
    }

    private Blob writeLayer(Path root, String... tarArguments) throws IOException {
        Path file = staging.workDirectory().resolve("blob");
        ExternalTools.tar(file, root, tarArguments);
        return storeBlob("layer.v1.tar", file);
    }

    private Blob writeJsonBlob(String type, Object value) throws IOException {
        return storeBlob(type, JsonFiles.write(staging.workDirectory().resolve("blob"), value));
    }

    private Blob storeBlob(String type, Path file) throws IOException {
        Blob blob = new Blob(type, FileTrees.sha256(file), Files.size(file));
        Files.move(file, layoutDirectory.resolve(blob.path()));
        return blob;
    }
}
