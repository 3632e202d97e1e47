package io.quorate.packager;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Maps files of the build host to their Debian packages, so that vulnerability scanners know their
 * versions.
 */
final class HostPackages {
    private static final Path DPKG_INFO_DIRECTORY = Path.of("/var/lib/dpkg/info");

    private HostPackages() {}

    /**
     * Returns the packages that own the files, and writes their status and copyright files to the
     * root at the paths that distroless images use. A file that dpkg does not know is listed with
     * its checksum.
     */
    static List<SbomComponent> describeAndCopyMetadata(Set<Path> files, Path root)
            throws IOException {
        List<SbomComponent> components = new ArrayList<>();
        Set<Path> unownedFiles = new TreeSet<>(files);
        for (Path fileList :
                Files.isDirectory(DPKG_INFO_DIRECTORY)
                        ? FileTrees.list(DPKG_INFO_DIRECTORY)
                        : List.<Path>of()) {
            String name = fileList.getFileName().toString();
            if (!name.endsWith(".list")) continue;
            Set<String> ownedPaths =
                    new HashSet<>(Files.readAllLines(fileList, StandardCharsets.ISO_8859_1));
            if (unownedFiles.removeIf(file -> isOwned(file.toString(), ownedPaths))) {
                components.add(describePackage(name.substring(0, name.lastIndexOf('.')), root));
            }
        }
        for (Path file : unownedFiles) {
            components.add(SbomComponent.of("file", file.toString(), "").withHashOf(file));
        }
        return components;
    }

    /** With a merged {@code /usr}, dpkg may list a file with or without the {@code /usr} prefix. */
    private static boolean isOwned(String file, Set<String> ownedPaths) {
        return ownedPaths.contains(file)
                || file.startsWith("/usr/") && ownedPaths.contains(file.substring("/usr".length()));
    }

    private static SbomComponent describePackage(String packageId, Path root) throws IOException {
        String status = ExternalTools.run("dpkg-query", "--status", packageId);
        String name = fieldValue(status, "Package: ");
        String version = fieldValue(status, "Version: ");
        FileTrees.write(root.resolve("var/lib/dpkg/status.d").resolve(name), status);
        Path copyright = Path.of("/usr/share/doc", name, "copyright");
        if (Files.exists(copyright)) {
            FileTrees.copy(copyright, FileTrees.resolveUnder(root, copyright.toString()));
        }
        String osRelease = Files.readString(Path.of("/etc/os-release")).replace("\"", "");
        String distro = fieldValue(osRelease, "ID=");
        String purl =
                "pkg:deb/%s/%s@%s?arch=%s&distro=%s-%s"
                        .formatted(
                                distro,
                                escapeForPurl(name),
                                escapeForPurl(version),
                                fieldValue(status, "Architecture: "),
                                distro,
                                fieldValue(osRelease, "VERSION_ID="));
        return SbomComponent.library(name, version, purl);
    }

    private static String escapeForPurl(String text) {
        return text.replace("+", "%2B");
    }

    private static String fieldValue(String lines, String prefix) {
        return lines.lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()))
                .findFirst()
                .orElse("");
    }
}
