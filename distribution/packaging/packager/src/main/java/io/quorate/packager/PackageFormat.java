package io.quorate.packager;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;

/** The output formats, each with the program that it requires, if any. */
enum PackageFormat {
    TARBALL(null),
    WITH_RUNTIME(null),
    BINARIES(null),
    DEB("dpkg-deb"),
    RPM("rpmbuild");

    private final @Nullable String requiredTool;

    PackageFormat(@Nullable String requiredTool) {
        this.requiredTool = requiredTool;
    }

    /**
     * Returns the named formats or, if there are no names, all formats whose tools are installed.
     *
     * @param log receives a message for each skipped format
     */
    static Set<PackageFormat> select(List<String> names, Consumer<String> log) {
        List<String> knownNames = Arrays.stream(values()).map(PackageFormat::cliName).toList();
        Set<PackageFormat> selectedFormats = EnumSet.noneOf(PackageFormat.class);
        for (String name : names.isEmpty() ? knownNames : names) {
            if (!knownNames.contains(name)) {
                throw PackagingException.unknownName("format", name, knownNames);
            }
            PackageFormat format = values()[knownNames.indexOf(name)];
            String message = "cannot build format " + name + "; install " + format.requiredTool;
            if (format.requiredTool == null
                    || ExternalTools.findOnPath(format.requiredTool).isPresent()) {
                selectedFormats.add(format);
            } else if (names.isEmpty()) log.accept(message);
            else throw new PackagingException(message);
        }
        return selectedFormats;
    }

    private String cliName() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
