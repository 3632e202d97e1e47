package io.quorate.spi.storage.tck;

import java.lang.module.ModuleFinder;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Selects the options of the test JVM that a plugin may also need in a child process. */
final class ChildOptions {
    /** Excludes the heap size and collector, which the TCK sets, and agents, which bind ports. */
    private static final Pattern UNCHANGED =
            Pattern.compile(
                    "-D(?!com\\.sun\\.management|jdk\\.module|java\\.class\\.path)|-[ed]a|-Xss"
                            + "|-Xbootclasspath|--enable-preview|--sun-misc-|--illegal-"
                            + "|-XX:MaxDirectMemorySize|-XX:.RestrictContended");

    private static final Pattern PACKAGE_ACCESS =
            Pattern.compile("(--add-(?:opens|exports)=([^/]+)/[^=]+)=.*");

    private static final String ADD_MODULES = "--add-modules=";

    private ChildOptions() {}

    /** Adapts JVM options to a child that has everything but the JDK on its class path. */
    static List<String> inherit(List<String> options) {
        ModuleFinder jdk = ModuleFinder.ofSystem();
        List<String> inherited = new ArrayList<>();
        for (String option : options) {
            Matcher access = PACKAGE_ACCESS.matcher(option);
            if (UNCHANGED.matcher(option).lookingAt()) {
                inherited.add(option);
            } else if (access.matches() && jdk.find(access.group(2)).isPresent()) {
                inherited.add(access.group(1) + "=ALL-UNNAMED");
            } else if (option.startsWith(ADD_MODULES)) {
                for (String module : option.substring(ADD_MODULES.length()).split(",", -1)) {
                    if (jdk.find(module).isPresent()) inherited.add(ADD_MODULES + module);
                }
            }
        }
        return inherited;
    }
}
