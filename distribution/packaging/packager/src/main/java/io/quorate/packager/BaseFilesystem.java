package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Builds the image's minimal Linux root filesystem from the build host: a shell, the commands
 * needed by the start scripts and for debugging, and the shared libraries of these commands and of
 * the Java runtime.
 */
final class BaseFilesystem {
    private static final List<String> COMMANDS =
            List.of(
                    "sh",
                    "bash",
                    "cat",
                    "cksum",
                    "env",
                    "find",
                    "grep",
                    "id",
                    "ls",
                    "mkdir",
                    "readlink",
                    "rm",
                    "rmdir",
                    "sed",
                    "sleep");

    /**
     * Libraries that ldd does not report: NSS modules for glibc before 2.34, and the C++ runtime
     * for native plugins.
     */
    private static final List<String> EXTRA_LIBRARIES =
            List.of("libnss_files.so.2", "libnss_dns.so.2", "libstdc++.so.6", "libgcc_s.so.1");

    private static final List<String> DATA_PATHS =
            List.of("/etc/os-release", "/usr/lib/locale/C.utf8", "/usr/share/common-licenses");

    /** The runtime's graphics and sound libraries, which the server never loads. */
    private static final String DESKTOP_LIBRARY_REGEX =
            "lib(j?awt|font|freetype|javajpeg|jsound|lcms|mlib|splash).*";

    private static final Pattern LDD_LINE = Pattern.compile("(/.*) \\(0x");

    private final Path root;
    private final Set<Path> copiedFiles = new TreeSet<>();

    private BaseFilesystem(Path root) {
        this.root = root;
    }

    /** Populates the root filesystem and returns the SBOM components of the copied files. */
    static List<SbomComponent> populate(Path runtime, Path root) throws IOException {
        BaseFilesystem filesystem = new BaseFilesystem(root);
        List<Path> binaries = filesystem.copyCommands();
        for (Path file : FileTrees.findFiles(runtime)) {
            String name = file.getFileName().toString();
            if (name.endsWith(".so") && !name.matches(DESKTOP_LIBRARY_REGEX)) binaries.add(file);
        }
        filesystem.copyLibraries(binaries);
        for (String dataPath : DATA_PATHS) filesystem.copyIntoRootIfExists(Path.of(dataPath));
        for (String emptyDirectory : List.of("dev", "proc", "sys", "tmp")) {
            Files.createDirectory(root.resolve(emptyDirectory));
        }
        FileTrees.write(root.resolve("etc/nsswitch.conf"), "hosts: files dns\n");
        FileTrees.write(root.resolve("etc/hosts"), "127.0.0.1 localhost\n::1 localhost\n");
        return HostPackages.describeAndCopyMetadata(filesystem.copiedFiles, root);
    }

    private List<Path> copyCommands() throws IOException {
        List<Path> programs = new ArrayList<>();
        for (String command : COMMANDS) {
            Path program = Path.of("/bin", command);
            if (!Files.exists(program)) program = Path.of("/usr/bin", command);
            copyIntoRoot(program, "/usr/bin/" + command);
            programs.add(program);
        }
        Files.createSymbolicLink(root.resolve("bin"), Path.of("usr/bin"));
        return programs;
    }

    private void copyLibraries(List<Path> binaries) throws IOException {
        ProcessBuilder ldd = new ProcessBuilder("ldd");
        ldd.environment().keySet().removeIf(name -> name.startsWith("LD_"));
        for (Path binary : binaries) ldd.command().add(binary.toString());
        List<Path> libraries =
                LDD_LINE.matcher(ExternalTools.run(ldd))
                        .results()
                        .map(line -> Path.of(line.group(1)))
                        .distinct()
                        .toList();
        for (Path library : libraries) {
            if (!library.startsWith(root)) copyIntoRoot(library, library.toString());
            if (!library.endsWith("libc.so.6")) continue;
            for (String name : EXTRA_LIBRARIES) copyIntoRootIfExists(library.resolveSibling(name));
        }
    }

    private void copyIntoRootIfExists(Path tree) throws IOException {
        if (!Files.exists(tree)) return;
        for (Path file : FileTrees.findFiles(tree)) copyIntoRoot(file, file.toString());
    }

    private void copyIntoRoot(Path file, String targetPath) throws IOException {
        FileTrees.copy(file, FileTrees.resolveUnder(root, targetPath));
        copiedFiles.add(file.toRealPath());
    }
}
