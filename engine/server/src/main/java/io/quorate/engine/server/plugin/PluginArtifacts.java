package io.quorate.engine.server.plugin;

/** The Maven artifacts of Quorate's plugins, for the errors about missing ones. */
public final class PluginArtifacts {
    private PluginArtifacts() {}

    /**
     * Returns a sentence to append to an error, or the empty string for a third-party plugin.
     *
     * @param kind the kind of the plugin; {@code storage} also stands for decorators
     */
    public static String hint(String kind, String name) {
        String artifact =
                switch (kind) {
                    case "storage", "storage decorator" ->
                            name.matches("file|memory|xodus|encryption") ? "backends-" + name : "";
                    case "transport" ->
                            name.matches("tcp|http2|rafthttp|hazelcast")
                                    ? "transports-" + name
                                    : "";
                    case "discovery" -> name.matches("static|dns|token|url|auto") ? kind : "";
                    case "authentication" -> name.matches("ldap|oidc") ? "plugins-" + name : "";
                    case "cryptography" -> name.matches("conscrypt|fips") ? "plugins-" + name : "";
                    case "admission" -> name.equals("schema") ? "distribution-plugin-schema" : "";
                    case "service" -> name.equals("registry") ? "example-service-registry" : "";
                    case "backup", "witness" ->
                            switch (name) {
                                case "file" -> "backends-file";
                                case "s3" -> "backends-backup-s3";
                                default -> "";
                            };
                    default -> "";
                };
        if (artifact.isEmpty()) return "";
        return ". To get it, add the artifact io.quorate:quorate-" + artifact;
    }
}
