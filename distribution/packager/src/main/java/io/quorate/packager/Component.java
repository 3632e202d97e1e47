package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** One part of a distribution, with the fields that CycloneDX gives it. */
record Component(Map<String, Object> fields) {
    /** A component that no registry knows. */
    static Component named(String type, String name, String version) {
        return new Component(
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

    /** A library with the package URL that scanners look it up by. */
    static Component library(String name, String version, String url) {
        return named("library", name, version).with("purl", url).with("bom-ref", url);
    }

    Component with(String field, Object value) {
        Map<String, Object> more = new HashMap<>(fields);
        more.put(field, value);
        return new Component(more);
    }

    Component withHashOf(Path file) throws IOException {
        return with("hashes", List.of(Map.of("alg", "SHA-256", "content", Trees.sha256(file))));
    }

    Component withLicense(String expression) {
        return with("licenses", List.of(Map.of("expression", expression)));
    }

    String ref() {
        return (String) fields.get("bom-ref");
    }

    String name() {
        return (String) fields.get("name");
    }

    String version() {
        return (String) fields.get("version");
    }

    /** The name that Maven gives its file. */
    String jar() {
        return name() + "-" + version() + ".jar";
    }
}
