package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Adds {@code etcd}, {@code etcdctl} and {@code etcdutl} to the top directory of a tarball, where
 * deployment scripts expect binaries that they can copy. They are hard links to one file: a shell
 * script, followed by an archive of the installation (ADR 26).
 */
final class SelfExtractingCommands {
    private static final int DIGEST_CHARACTERS = 12;

    private SelfExtractingCommands() {}

    /**
     * Adds the commands for the current contents of the installation, and returns the new files.
     */
    static List<Path> addTo(StagingArea staging) throws IOException {
        Path home = staging.home();
        Path archive = staging.workDirectory().resolve("installation.tar.gz");
        // The jars are already compressed; gzip is used for its checksum.
        ExternalTools.tar(archive, home, "--use-compress-program=gzip -n -1", ".");
        String release =
                staging.releaseName()
                        + "-"
                        + FileTrees.sha256(archive).substring(0, DIGEST_CHARACTERS);
        Path releaseFile = Files.writeString(home.resolve("lib/release"), release + "\n");

        Path server = home.resolve("etcd");
        try (OutputStream out = Files.newOutputStream(server)) {
            out.write(script(release).getBytes(StandardCharsets.UTF_8));
            Files.copy(archive, out);
        }
        FileTrees.setMode(server, 0755);
        FileTrees.setMode(releaseFile, 0644);
        List<Path> files = new ArrayList<>(List.of(releaseFile, server));
        for (String command : staging.commands()) {
            Path link = home.resolve(command);
            if (!link.equals(server)) files.add(Files.createLink(link, server));
        }
        return files;
    }

    private static String script(String release) throws IOException {
        try (InputStream in =
                SelfExtractingCommands.class.getResourceAsStream("self-extracting.sh")) {
            String template = new String(requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
            return template.replace("@RELEASE@", release)
                    .replace("@ARCHIVE_LINE@", Long.toString(template.lines().count() + 1));
        }
    }
}
