package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** One part of a distribution, with the fields that CycloneDX gives it. */
record SbomComponent(Map<String, Object> fields) {
    /** A component that no registry knows. */
    static SbomComponent named(String type, String name, String version) {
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

    /** A library with the package URL that scanners look it up by. */
    static SbomComponent library(String name, String version, String purl) {
        return named("library", name, version).with("purl", purl).with("bom-ref", purl);
    }

    SbomComponent with(String field, Object value) {
        Map<String, Object> extended = new HashMap<>(fields);
        extended.put(field, value);
        return new SbomComponent(extended);
    }

    SbomComponent withHashOf(Path file) throws IOException {
        return with("hashes", List.of(Map.of("alg", "SHA-256", "content", FileTrees.sha256(file))));
    }

    SbomComponent withLicense(String expression) {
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
    String jarName() {
        return name() + "-" + version() + ".jar";
    }
}
