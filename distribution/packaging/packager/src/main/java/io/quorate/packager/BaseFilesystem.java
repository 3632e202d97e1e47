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
 * The little of Linux that the image has, copied from this machine: a shell, the commands that our
 * scripts and a look around need, and the shared libraries of these and of the Java runtime.
 */
final class BaseFilesystem {
    private static final List<String> COMMANDS =
            List.of(
                    "sh",
                    "cat",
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

    /** What no ldd names: look-up of hosts in a glibc before 2.34, and C++ for native plugins. */
    private static final List<String> EXTRA_LIBRARIES =
            List.of("libnss_files.so.2", "libnss_dns.so.2", "libstdc++.so.6", "libgcc_s.so.1");

    private static final List<String> DATA_PATHS =
            List.of("/etc/os-release", "/usr/lib/locale/C.utf8", "/usr/share/common-licenses");

    /** Libraries of the runtime for screens and sound, which no server loads. */
    private static final String DESKTOP_LIBRARIES =
            "lib(j?awt|font|freetype|javajpeg|jsound|lcms|mlib|splash).*";

    private static final Pattern LDD_LINE = Pattern.compile("(/.*) \\(0x");

    private final Path root;
    private final Set<Path> copied = new TreeSet<>();

    private BaseFilesystem(Path root) {
        this.root = root;
    }

    /** Fills a root, and tells where its files are from. */
    static List<SbomComponent> copy(Path runtime, Path root) throws IOException {
        BaseFilesystem system = new BaseFilesystem(root);
        List<Path> binaries = system.addCommands();
        for (Path file : FileTrees.files(runtime)) {
            String name = file.getFileName().toString();
            if (name.endsWith(".so") && !name.matches(DESKTOP_LIBRARIES)) binaries.add(file);
        }
        system.addLibraries(binaries);
        for (String data : DATA_PATHS) system.addIfExists(Path.of(data));
        for (String empty : List.of("dev", "proc", "sys", "tmp")) {
            Files.createDirectory(root.resolve(empty));
        }
        FileTrees.write(root.resolve("etc/nsswitch.conf"), "hosts: files dns\n");
        FileTrees.write(root.resolve("etc/hosts"), "127.0.0.1 localhost\n::1 localhost\n");
        return HostPackages.describe(system.copied, root);
    }

    private List<Path> addCommands() throws IOException {
        List<Path> programs = new ArrayList<>();
        for (String command : COMMANDS) {
            Path program = Path.of("/bin", command);
            if (!Files.exists(program)) program = Path.of("/usr/bin", command);
            add(program, "/usr/bin/" + command);
            programs.add(program);
        }
        Files.createSymbolicLink(root.resolve("bin"), Path.of("usr/bin"));
        return programs;
    }

    private void addLibraries(List<Path> binaries) throws IOException {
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
            if (!library.startsWith(root)) add(library, library.toString());
            if (!library.endsWith("libc.so.6")) continue;
            for (String name : EXTRA_LIBRARIES) addIfExists(library.resolveSibling(name));
        }
    }

    private void addIfExists(Path tree) throws IOException {
        if (!Files.exists(tree)) return;
        for (Path file : FileTrees.files(tree)) add(file, file.toString());
    }

    private void add(Path file, String targetPath) throws IOException {
        FileTrees.copy(file, FileTrees.resolveUnder(root, targetPath));
        copied.add(file.toRealPath());
    }
}
