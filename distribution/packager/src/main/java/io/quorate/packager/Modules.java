package io.quorate.packager;

import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Takes modules out of {@code lib}, with the libraries that only they need. Maven's graph says
 * which those are, since the descriptors of automatic modules name no needs.
 */
final class Modules {
    private static final String OURS = "quorate-";
    private static final String SERVER = "distribution/launcher";

    private Modules() {}

    /**
     * @param names folders of our sources, such as {@code backends/xodus}
     * @throws PackException for a module that is not there, or that a remaining one requires
     */
    static void remove(List<String> names, Sbom sbom, Path lib) throws IOException {
        if (names.isEmpty()) return;
        if (names.contains(SERVER)) {
            throw new PackException(SERVER + " is the server itself; keep it");
        }
        Map<String, Path> jars = new HashMap<>();
        Map<String, String> ours = new TreeMap<>();
        for (Component component : sbom.components()) {
            if (!Files.exists(lib.resolve(component.jar()))) continue;
            jars.put(component.ref(), lib.resolve(component.jar()));
            if (component.name().startsWith(OURS)) {
                ours.put(
                        component.name().substring(OURS.length()).replaceFirst("-", "/"),
                        component.ref());
            }
        }
        Set<String> unwanted = new HashSet<>();
        for (String name : names) {
            if (!ours.containsKey(name)) throw PackException.unknown("module", name, ours.keySet());
            unwanted.add(ours.get(name));
        }
        Set<String> gone = sbom.reach(unwanted, jars::containsKey);
        List<String> others = jars.keySet().stream().filter(ref -> !gone.contains(ref)).toList();
        Predicate<String> wanted = ref -> jars.containsKey(ref) && !unwanted.contains(ref);
        gone.removeAll(sbom.reach(others, wanted));
        gone.removeAll(sbom.reach(sbom.needsOf(sbom.product().ref()), wanted));
        for (String ref : gone) Files.delete(jars.get(ref));
        checkWhole(lib);
    }

    private static void checkWhole(Path lib) {
        ModuleFinder left = ModuleFinder.of(lib);
        ModuleFinder all = ModuleFinder.compose(left, ModuleFinder.ofSystem());
        Set<String> broken = new TreeSet<>();
        for (ModuleReference module : left.findAll()) {
            for (ModuleDescriptor.Requires need : module.descriptor().requires()) {
                boolean optional =
                        need.modifiers().contains(ModuleDescriptor.Requires.Modifier.STATIC);
                if (!optional && all.find(need.name()).isEmpty()) {
                    broken.add(module.descriptor().name() + " requires " + need.name());
                }
            }
        }
        if (!broken.isEmpty()) {
            throw new PackException(
                    String.join(", ", broken)
                            + "; keep that module, or leave out those that require it too");
        }
    }
}
