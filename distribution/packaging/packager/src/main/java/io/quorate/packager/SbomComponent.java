package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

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
                "hashes", List.of(Map.of("alg", "SHA-256", "content", FileTrees.sha256(file))));
    }

    SbomComponent withLicense(String expression) {
        return withField("licenses", List.of(Map.of("expression", expression)));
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
