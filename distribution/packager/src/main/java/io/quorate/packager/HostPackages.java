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

/** Finds the packages of this machine that files are from, so that scanners know their versions. */
final class HostPackages {
    private static final Path LISTS = Path.of("/var/lib/dpkg/info");

    private HostPackages() {}

    /**
     * Names the packages of the files, and puts their copyright and status into a root, where
     * "distroless" images have them. A file that dpkg does not know is named with its checksum.
     */
    static List<Component> describe(Set<Path> files, Path root) throws IOException {
        List<Component> components = new ArrayList<>();
        Set<Path> unowned = new TreeSet<>(files);
        for (Path list : Files.isDirectory(LISTS) ? Trees.list(LISTS) : List.<Path>of()) {
            String name = list.getFileName().toString();
            if (!name.endsWith(".list")) continue;
            Set<String> owned =
                    new HashSet<>(Files.readAllLines(list, StandardCharsets.ISO_8859_1));
            if (unowned.removeIf(file -> isAmong(file.toString(), owned))) {
                components.add(debian(name.substring(0, name.lastIndexOf('.')), root));
            }
        }
        for (Path file : unowned) {
            components.add(Component.named("file", file.toString(), "").withHashOf(file));
        }
        return components;
    }

    /** Where /lib is a link to /usr/lib, dpkg may know a file by either name. */
    private static boolean isAmong(String file, Set<String> owned) {
        return owned.contains(file)
                || file.startsWith("/usr/") && owned.contains(file.substring("/usr".length()));
    }

    private static Component debian(String id, Path root) throws IOException {
        String status = Tools.run("dpkg-query", "--status", id);
        String name = field(status, "Package: ");
        String version = field(status, "Version: ");
        Trees.write(root.resolve("var/lib/dpkg/status.d").resolve(name), status);
        Path copyright = Path.of("/usr/share/doc", name, "copyright");
        if (Files.exists(copyright)) {
            Trees.copy(copyright, Trees.inside(root, copyright.toString()));
        }
        String release = Files.readString(Path.of("/etc/os-release")).replace("\"", "");
        String system = field(release, "ID=");
        String url =
                "pkg:deb/%s/%s@%s?arch=%s&distro=%s-%s"
                        .formatted(
                                system,
                                encoded(name),
                                encoded(version),
                                field(status, "Architecture: "),
                                system,
                                field(release, "VERSION_ID="));
        return Component.library(name, version, url);
    }

    private static String encoded(String text) {
        return text.replace("+", "%2B");
    }

    private static String field(String lines, String start) {
        return lines.lines()
                .filter(line -> line.startsWith(start))
                .map(line -> line.substring(start.length()))
                .findFirst()
                .orElse("");
    }
}
