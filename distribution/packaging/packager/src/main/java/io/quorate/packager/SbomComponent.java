package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.Sha256;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A CycloneDX component: one part of a distribution. */
record SbomComponent(Map<String, Object> fields) {
    /** Creates a component without a package URL. */
    static SbomComponent of(String type, String name, String version) {
        return new SbomComponent(
                Map.of(
                        "type",
                        type,
                        "name",
                        name,
                        "version",
                        version,
                        "bom-ref",
                        type + ":" + name + "@" + version));
    }

    /** Creates a library component with the package URL that vulnerability scanners use. */
    static SbomComponent library(String name, String version, String purl) {
        return of("library", name, version).withField("purl", purl).withField("bom-ref", purl);
    }

    SbomComponent withField(String field, Object value) {
        Map<String, Object> newFields = new HashMap<>(fields);
        newFields.put(field, value);
        return new SbomComponent(newFields);
    }

    SbomComponent withHashOf(Path file) throws IOException {
        return withField(
                "hashes", List.of(Map.of("alg", "SHA-256", "content", Sha256.hexOf(file))));
    }

    SbomComponent withLicense(String expression) {
        return withField("licenses", List.of(Map.of("expression", expression)));
    }

    /** Returns the declared licenses, each as an SPDX identifier or expression if it has one. */
    List<String> licenses() {
        List<String> names = new ArrayList<>();
        for (Object choice : (List<?>) fields.getOrDefault("licenses", List.of())) {
            Map<?, ?> entry = (Map<?, ?>) choice;
            Map<?, ?> license = entry.get("license") instanceof Map<?, ?> nested ? nested : entry;
            Stream.of("id", "name", "expression")
                    .filter(license::containsKey)
                    .forEach(key -> names.add(String.valueOf(license.get(key))));
        }
        return names;
    }

    String ref() {
        return requiredField("bom-ref");
    }

    String name() {
        return requiredField("name");
    }

    String version() {
        return requiredField("version");
    }

    private String requiredField(String field) {
        return (String) requireNonNull(fields.get(field), field);
    }

    /** Returns the jar's file name by Maven's convention. */
    String jarName() {
        return name() + "-" + version() + ".jar";
    }
}
