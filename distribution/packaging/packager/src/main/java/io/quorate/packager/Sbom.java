package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.JsonReader;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A software bill of materials (SBOM) in CycloneDX JSON. Maven generates the base SBOM; the SBOM of
 * each artifact is derived from it and from the files actually packaged.
 *
 * @param dependencies the direct dependencies of each component, by {@code bom-ref}
 */
record Sbom(
        SbomComponent product,
        List<SbomComponent> components,
        Map<String, List<String>> dependencies) {
    /** File name of the SBOM in an installation directory. */
    static final String FILE_NAME = "sbom.cdx.json";

    @SuppressWarnings("unchecked") // the CycloneDX schema guarantees these types
    static Sbom read(Path home) throws IOException {
        if (!Files.exists(home.resolve(FILE_NAME))) {
            throw new PackagingException(
                    home
                            + " has no "
                            + FILE_NAME
                            + "; run quorate-pack from a tarball built by `mvn package`");
        }
        var json =
                (Map<String, Object>)
                        requireNonNull(JsonReader.parse(Files.readString(home.resolve(FILE_NAME))));
        var metadata = (Map<String, Map<String, Object>>) requireNonNull(json.get("metadata"));
        var components = (List<Map<String, Object>>) requireNonNull(json.get("components"));
        Map<String, List<String>> dependencies = new HashMap<>();
        for (var entry : (List<Map<String, Object>>) requireNonNull(json.get("dependencies"))) {
            dependencies.put(
                    (String) entry.get("ref"),
                    (List<String>) entry.getOrDefault("dependsOn", List.of()));
        }
        return new Sbom(
                new SbomComponent(requireNonNull(metadata.get("component"))),
                components.stream().map(SbomComponent::new).toList(),
                dependencies);
    }

    String version() {
        return product.version();
    }

    List<String> dependenciesOf(String ref) {
        return dependencies.getOrDefault(ref, List.of());
    }

    /**
     * Returns the given components and their transitive dependencies, following only allowed
     * components.
     */
    Set<String> transitiveClosure(Collection<String> roots, Predicate<String> isAllowed) {
        Set<String> visitedRefs = new HashSet<>();
        List<String> pendingRefs = new ArrayList<>(roots);
        while (!pendingRefs.isEmpty()) {
            String ref = pendingRefs.removeLast();
            if (isAllowed.test(ref) && visitedRefs.add(ref)) {
                pendingRefs.addAll(dependenciesOf(ref));
            }
        }
        return visitedRefs;
    }

    /** Returns the SBOM of a product that consists of exactly these jars. */
    Sbom forJars(SbomComponent newProduct, List<Path> jars) throws IOException {
        Map<String, SbomComponent> componentsByRef = new TreeMap<>();
        for (Path jar : jars) {
            SbomComponent component = JarMetadata.describe(jar, components);
            componentsByRef.put(component.ref(), component);
        }
        Map<String, List<String>> graph = new HashMap<>(dependencies);
        graph.keySet().retainAll(componentsByRef.keySet());
        graph.replaceAll((_, refs) -> refs.stream().filter(componentsByRef::containsKey).toList());
        Set<String> directDependencies = new TreeSet<>(componentsByRef.keySet());
        graph.values().forEach(directDependencies::removeAll);
        dependenciesOf(product.ref()).stream()
                .filter(componentsByRef::containsKey)
                .forEach(directDependencies::add);
        graph.put(newProduct.ref(), List.copyOf(directDependencies));
        return new Sbom(newProduct, List.copyOf(componentsByRef.values()), graph);
    }

    /** Returns a copy with an additional direct dependency of the product. */
    Sbom withComponent(SbomComponent component) {
        Map<String, List<String>> graph = new HashMap<>(dependencies);
        graph.put(product.ref(), append(dependenciesOf(product.ref()), component.ref()));
        return new Sbom(product, append(components, component), graph);
    }

    private static <T> List<T> append(List<T> list, T element) {
        return Stream.concat(list.stream(), Stream.of(element)).toList();
    }

    void write(Path file) throws IOException {
        var graph =
                dependencies.keySet().stream()
                        .sorted()
                        .map(ref -> Map.of("ref", ref, "dependsOn", dependenciesOf(ref)))
                        .toList();
        var componentFields = components.stream().map(SbomComponent::fields).toList();
        JsonFiles.write(
                file,
                Map.ofEntries(
                        Map.entry("bomFormat", "CycloneDX"),
                        Map.entry("specVersion", "1.6"),
                        Map.entry("version", 1),
                        Map.entry("metadata", Map.of("component", product.fields())),
                        Map.entry("components", componentFields),
                        Map.entry("dependencies", graph)));
    }
}
