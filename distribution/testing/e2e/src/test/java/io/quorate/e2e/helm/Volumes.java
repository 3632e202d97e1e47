package io.quorate.e2e.helm;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.e2e.framework.ReleaseArtifacts;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Base64;
import java.util.Map;

/** Provides claims, ConfigMaps, Secrets and empty directories as directories. Thread-safe. */
final class Volumes {
    /** Gives a volume to the pod's fsGroup, with the policy OnRootMismatch. */
    private static final String OWNERSHIP_SCRIPT =
            """
            [ "$(stat -c %g .)" != "$1" ] || exit 0
            chgrp -R "$1" .
            chmod -R g+rwX .
            find . -type d -exec chmod g+s {} +
            """;

    private final Namespace namespace;
    private final Path directory;

    Volumes(Namespace namespace, Path directory) {
        this.namespace = namespace;
        this.directory = directory;
    }

    /** Returns whether all claims of a pod exist and are not being deleted. */
    boolean areAvailable(Json pod) {
        return pod.list("spec.volumes").stream()
                .filter(volume -> volume.has("persistentVolumeClaim"))
                .map(volume -> namespace.find(claimOf(volume)))
                .allMatch(claim -> claim.isPresent() && !claim.get().isTerminating());
    }

    private static String claimOf(Json volume) {
        return "persistentvolumeclaims/" + volume.text("persistentVolumeClaim.claimName");
    }

    /** Returns the volume of a claim. Like a new file system, it belongs to root. */
    Path directoryOf(Json claim) throws IOException {
        return Files.createDirectories(directory.resolve(claim.name() + "-" + claim.uid()));
    }

    /** Prepares a volume of a pod, and returns its directory. */
    synchronized Path setUp(Json pod, Json volume, Path podDirectory) throws IOException {
        Path path =
                volume.has("persistentVolumeClaim")
                        ? directoryOf(namespace.get(claimOf(volume)))
                        : Files.createDirectory(podDirectory.resolve(volume.text("name")));
        refresh(volume, podDirectory);
        if (pod.has("spec.securityContext.fsGroup")) {
            ReleaseArtifacts.sh(path, OWNERSHIP_SCRIPT, pod.text("spec.securityContext.fsGroup"));
        }
        return path;
    }

    /** Replaces the files of a ConfigMap or a Secret, atomically. Ignores other volumes. */
    void refresh(Json volume, Path podDirectory) {
        boolean secret = volume.has("secret");
        if (!secret && !volume.has("configMap")) return;
        String source =
                secret
                        ? "secrets/" + volume.text("secret.secretName")
                        : "configmaps/" + volume.text("configMap.name");
        Map<String, String> files =
                namespace.find(source).map(object -> object.map("data")).orElse(Map.of());
        try {
            for (var file : files.entrySet()) {
                String content = file.getValue();
                Files.move(
                        Files.write(
                                podDirectory.resolve("next"),
                                secret
                                        ? Base64.getDecoder().decode(content)
                                        : content.getBytes(UTF_8)),
                        podDirectory.resolve(volume.text("name")).resolve(file.getKey()),
                        StandardCopyOption.ATOMIC_MOVE);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
