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
 * Removes modules from {@code lib}, together with the libraries that only they need. Dependencies
 * come from Maven's graph in the SBOM, because automatic modules declare none.
 *
 * <p>A module is named by its artifact ID without {@code quorate-}, with the first remaining dash
 * replaced by a slash. That is usually its top-level and its innermost source directory: {@code
 * engine/v2} for the v2 service.
 */
final class ModuleRemover {
    private static final String ARTIFACT_PREFIX = "quorate-";
    private static final String SERVER_MODULE = "distribution/etcd";
    private static final List<String> ON_DEMAND_DIRECTORIES =
            List.of("auto-tls", "service-host", "tracing");

    /** Not in {@code lib}: the directory {@code maven} has it and its libraries. */
    static final String RESOLVER_MODULE = "distribution/maven-resolver";

    private ModuleRemover() {}

    /**
     * Removes modules and their exclusive dependencies.
     *
     * @param moduleNames module names, such as {@code backends/xodus}
     * @throws PackagingException if a module is unknown or a remaining module requires it
     */
    static void remove(List<String> moduleNames, Sbom sbom, Path libDirectory) throws IOException {
        if (moduleNames.isEmpty()) return;
        if (moduleNames.contains(SERVER_MODULE)) {
            throw new PackagingException(SERVER_MODULE + " is the server and cannot be removed");
        }
        Map<String, Path> jarsByRef = new HashMap<>();
        Map<String, String> refsByModule = new TreeMap<>();
        Map<String, Path> jarsByName = new HashMap<>();
        for (Path jar : FileTrees.findJars(libDirectory)) {
            jarsByName.put(jar.getFileName().toString(), jar);
        }
        for (SbomComponent component : sbom.components()) {
            Path jar = jarsByName.get(component.jarName());
            if (jar == null) continue;
            jarsByRef.put(component.ref(), jar);
            if (component.name().startsWith(ARTIFACT_PREFIX)) {
                refsByModule.put(
                        component.name().substring(ARTIFACT_PREFIX.length()).replaceFirst("-", "/"),
                        component.ref());
            }
        }
        Set<String> excludedRefs = new HashSet<>();
        for (String name : moduleNames) {
            if (name.equals(RESOLVER_MODULE)) continue;
            if (!refsByModule.containsKey(name)) {
                throw PackagingException.unknownName("module", name, refsByModule.keySet());
            }
            excludedRefs.add(refsByModule.get(name));
        }
        Set<String> removableRefs = sbom.transitiveClosure(excludedRefs, jarsByRef::containsKey);
        List<String> retainedRefs =
                jarsByRef.keySet().stream().filter(ref -> !removableRefs.contains(ref)).toList();
        Predicate<String> canKeep =
                ref -> jarsByRef.containsKey(ref) && !excludedRefs.contains(ref);
        removableRefs.removeAll(sbom.transitiveClosure(retainedRefs, canKeep));
        removableRefs.removeAll(
                sbom.transitiveClosure(sbom.dependenciesOf(sbom.product().ref()), canKeep));
        for (String ref : removableRefs) Files.delete(jarsByRef.get(ref));
        for (String name : ON_DEMAND_DIRECTORIES) {
            Path directory = libDirectory.resolve(name);
            if (FileTrees.findJars(directory).isEmpty()) Files.deleteIfExists(directory);
        }
        checkRequiredModules(libDirectory);
    }

    private static void checkRequiredModules(Path libDirectory) {
        ModuleFinder remainingModules = ModuleFinder.of(libDirectory);
        for (String name : ON_DEMAND_DIRECTORIES) {
            remainingModules =
                    ModuleFinder.compose(
                            remainingModules, ModuleFinder.of(libDirectory.resolve(name)));
        }
        ModuleFinder allModules = ModuleFinder.compose(remainingModules, ModuleFinder.ofSystem());
        Set<String> unsatisfiedRequires = new TreeSet<>();
        for (ModuleReference module : remainingModules.findAll()) {
            for (ModuleDescriptor.Requires dependency : module.descriptor().requires()) {
                boolean optional =
                        dependency.modifiers().contains(ModuleDescriptor.Requires.Modifier.STATIC);
                if (!optional && allModules.find(dependency.name()).isEmpty()) {
                    unsatisfiedRequires.add(
                            module.descriptor().name() + " requires " + dependency.name());
                }
            }
        }
        if (!unsatisfiedRequires.isEmpty()) {
            throw new PackagingException(
                    String.join(", ", unsatisfiedRequires)
                            + "; keep that module, or also remove the modules that require it");
        }
    }
}
