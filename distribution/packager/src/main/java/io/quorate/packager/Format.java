package io.quorate.packager;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;

/** What can be made of a distribution, and the program that it takes beside GNU tar. */
enum Format {
    TARBALL("gzip"),
    WITH_RUNTIME("gzip"),
    IMAGE("ldd"),
    DEB("dpkg-deb"),
    RPM("rpmbuild");

    private final String tool;

    Format(String tool) {
        this.tool = tool;
    }

    /**
     * The named formats, or for no names all that this machine can make.
     *
     * @param notes is told of each format that is left out
     */
    static Set<Format> choose(List<String> names, Consumer<String> notes) {
        List<String> known = Arrays.stream(values()).map(Format::word).toList();
        Set<Format> chosen = EnumSet.noneOf(Format.class);
        for (String name : names.isEmpty() ? known : names) {
            if (!known.contains(name)) throw PackException.unknown("format", name, known);
            Format format = values()[known.indexOf(name)];
            String lack = "no " + name + " is made; install " + format.tool + " for it";
            if (Tools.find(format.tool).isPresent()) chosen.add(format);
            else if (names.isEmpty()) notes.accept(lack);
            else throw new PackException(lack);
        }
        return chosen;
    }

    private String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
