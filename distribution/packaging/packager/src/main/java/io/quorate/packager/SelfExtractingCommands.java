package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.Sha256;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Writes {@code etcd}, {@code etcdctl} and {@code etcdutl} for deployment scripts that expect
 * binaries that they can copy. They are hard links to one file: a shell script, followed by an
 * archive of the installation (ADR 26).
 */
final class SelfExtractingCommands {
    private static final int DIGEST_CHARACTERS = 12;

    private SelfExtractingCommands() {}

    /** Returns a new directory with the commands for the current contents of the installation. */
    static Path write(StagingArea staging) throws IOException {
        Path archive = staging.workDirectory().resolve("installation.tar.gz");
        FileTrees.normalizeModesAndTimestamps(staging.home());
        TarArchive.write(archive, staging.home(), ".");
        String release =
                staging.releaseName() + "-" + Sha256.hexOf(archive).substring(0, DIGEST_CHARACTERS);

        Path directory = Files.createDirectory(staging.workDirectory().resolve("binaries"));
        Path server = directory.resolve("etcd");
        try (OutputStream out = Files.newOutputStream(server)) {
            out.write(script(release).getBytes(StandardCharsets.UTF_8));
            Files.copy(archive, out);
        }
        FileTrees.setMode(server, 0755);
        for (String command : staging.commands()) {
            Path link = directory.resolve(command);
            if (command.matches("etcdctl|etcdutl")) Files.createLink(link, server);
        }
        Files.copy(staging.home().resolve("LICENSE"), directory.resolve("LICENSE"));
        return directory;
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
