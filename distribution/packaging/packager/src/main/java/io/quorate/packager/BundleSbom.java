package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Completes Maven's SBOM of a bundle, which is a plugin's ZIP file or the embedded server's jar.
 * Maven's dependency graph lacks the libraries that are shaded into the bundled jars. This is a
 * step of Quorate's own release.
 */
public final class BundleSbom {
    private BundleSbom() {}

    /**
     * Rewrites the SBOM, so that it describes the jars as the SBOM of a tarball would.
     *
     * @param args the directory of {@code sbom.cdx.json}, and the directory of the bundled jars
     * @throws IOException if a file cannot be read or written
     */
    public static void main(String[] args) throws IOException {
        Path directory = Path.of(args[0]);
        Sbom sbom = Sbom.read(directory);
        List<Path> libraries =
                FileTrees.findJars(Path.of(args[1])).stream()
                        .filter(jar -> !jar.endsWith(sbom.product().jarName()))
                        .toList();
        sbom.forJars(sbom.product(), libraries).write(directory.resolve(Sbom.FILE_NAME));
    }
}
