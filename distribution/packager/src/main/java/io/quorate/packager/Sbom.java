package io.quorate.packager;

import io.quorate.api.text.JsonReader;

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
 * A software bill of materials in CycloneDX's JSON. The first one is made by Maven; that of each
 * result is derived from it and from the files that are really there.
 *
 * @param needs for the reference of a component, those of the components that it depends on
 */
record Sbom(Component product, List<Component> components, Map<String, List<String>> needs) {
    /** Where an installation has its own. */
    static final String FILE = "sbom.cdx.json";

    @SuppressWarnings("unchecked") // the schema of CycloneDX fixes these types
    static Sbom of(Path home) throws IOException {
        if (!Files.exists(home.resolve(FILE))) {
            throw new PackException(
                    home
                            + " has no "
                            + FILE
                            + "; use the command of a tarball, which `mvn package` makes");
        }
        var json = (Map<String, Object>) JsonReader.parse(Files.readString(home.resolve(FILE)));
        var metadata = (Map<String, Map<String, Object>>) json.get("metadata");
        var components = (List<Map<String, Object>>) json.get("components");
        Map<String, List<String>> needs = new HashMap<>();
        for (var entry : (List<Map<String, Object>>) json.get("dependencies")) {
            needs.put(
                    (String) entry.get("ref"),
                    (List<String>) entry.getOrDefault("dependsOn", List.of()));
        }
        return new Sbom(
                new Component(metadata.get("component")),
                components.stream().map(Component::new).toList(),
                needs);
    }

    String version() {
        return product.version();
    }

    List<String> needsOf(String ref) {
        return needs.getOrDefault(ref, List.of());
    }

    /** Components with all that they need, on paths through the allowed ones alone. */
    Set<String> reach(Collection<String> from, Predicate<String> allowed) {
        Set<String> reached = new HashSet<>();
        List<String> open = new ArrayList<>(from);
        while (!open.isEmpty()) {
            String ref = open.removeLast();
            if (allowed.test(ref) && reached.add(ref)) open.addAll(needsOf(ref));
        }
        return reached;
    }

    /** The bill of a product that has these jars and no others. */
    Sbom describing(Recipe recipe, List<Path> jars) throws IOException {
        Map<String, Component> present = new TreeMap<>();
        for (Path jar : jars) {
            Component component = Jars.describe(jar, components);
            present.put(component.ref(), component);
        }
        Map<String, List<String>> graph = new HashMap<>(needs);
        graph.keySet().retainAll(present.keySet());
        graph.replaceAll((_, all) -> all.stream().filter(present::containsKey).toList());
        Set<String> direct = new TreeSet<>(present.keySet());
        graph.values().forEach(direct::removeAll);
        needsOf(product.ref()).stream().filter(present::containsKey).forEach(direct::add);
        Component made =
                Component.named("application", recipe.name(), recipe.version())
                        .withLicense(recipe.license());
        graph.put(made.ref(), List.copyOf(direct));
        return new Sbom(made, List.copyOf(present.values()), graph);
    }

    /** This bill with more components that the product itself needs. */
    Sbom with(List<Component> more) {
        Map<String, List<String>> graph = new HashMap<>(needs);
        graph.put(
                product.ref(),
                Stream.concat(needsOf(product.ref()).stream(), more.stream().map(Component::ref))
                        .toList());
        return new Sbom(product, Stream.concat(components.stream(), more.stream()).toList(), graph);
    }

    void write(Path file) throws IOException {
        var graph =
                needs.keySet().stream()
                        .sorted()
                        .map(ref -> Map.of("ref", ref, "dependsOn", needsOf(ref)))
                        .toList();
        var parts = components.stream().map(Component::fields).toList();
        Json.write(
                file,
                Map.ofEntries(
                        Map.entry("bomFormat", "CycloneDX"),
                        Map.entry("specVersion", "1.6"),
                        Map.entry("version", 1),
                        Map.entry("metadata", Map.of("component", product.fields())),
                        Map.entry("components", parts),
                        Map.entry("dependencies", graph)));
    }
}
