package io.quorate.packager;

import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Entry point of {@code bin/quorate-pack}. */
public final class Main {
    private static final String USAGE =
"""
Usage: quorate-pack FILE [--into DIR] [--formats LIST] [--jmods DIR]

Builds the distribution described by the recipe FILE, based on this installation.

  --into DIR       output directory (default dist)
  --formats LIST   comma-separated subset of tarball,with-runtime,binaries,deb,rpm
                   (default: every format whose tools are installed)
  --jmods DIR      link the runtime from these JMOD files, which can be for another CPU
                   architecture; requires --formats with-runtime, binaries or both

The formats tarball and with-runtime contain a Dockerfile. The format binaries has only etcd,
etcdctl and etcdutl, as self-extracting files that can be copied.
""";
    private static final List<Flag> FLAGS =
            List.of(
                    Flag.of("into", FlagType.STRING, "dist", ""),
                    Flag.of("formats", FlagType.STRINGS, "", ""),
                    Flag.of("jmods", FlagType.STRING, "", ""),
                    Flag.bool("help", "").withShorthand("h"));

    private Main() {}

    /** Exits with 0 on success, 1 if the build fails, and 2 for an invalid command line. */
    public static void main(String[] arguments) {
        System.exit(run(List.of(arguments)));
    }

    private static int run(List<String> arguments) {
        try {
            FlagValues flags = FlagValues.parse(FLAGS, arguments);
            if (flags.getBoolean("help")) {
                System.out.print(USAGE);
                return 0;
            }
            if (flags.arguments().size() != 1) {
                throw new UsageException("expected exactly one recipe file");
            }
            Path base = Path.of(System.getProperty("quorate.home"));
            Recipe recipe =
                    Recipe.read(Path.of(flags.arguments().getFirst()), Sbom.read(base).version());
            Set<PackageFormat> formats = PackageFormat.select(flags.getList("formats"), Main::log);
            if (recipe.identity().isRenamed()
                    && formats.remove(PackageFormat.BINARIES)
                    && flags.isSet("formats")) {
                throw new PackagingException(
                        "the format binaries stands in for etcd's own download, so it has etcd's names; remove it from --formats");
            }
            Optional<Path> jmods =
                    Optional.of(flags.getString("jmods"))
                            .filter(directory -> !directory.isEmpty())
                            .map(Path::of);
            if (jmods.isPresent()
                    && !Set.of(PackageFormat.WITH_RUNTIME, PackageFormat.BINARIES)
                            .containsAll(formats)) {
                throw new UsageException(
                        "--jmods requires --formats with-runtime, binaries or both");
            }
            new Packager(base, recipe, jmods, Main::log)
                    .pack(formats, Path.of(flags.getString("into")));
            return 0;
        } catch (UsageException e) {
            log(e.getMessage() + "\n" + USAGE);
            return 2;
        } catch (PackagingException e) {
            log(e.getMessage());
            return 1;
        } catch (IOException e) {
            log(e.toString());
            return 1;
        }
    }

    private static void log(String line) {
        System.err.println("quorate-pack: " + line);
    }
}
