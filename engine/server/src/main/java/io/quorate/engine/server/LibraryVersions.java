package io.quorate.engine.server;

import static io.quorate.engine.node.config.ServerVersion.isOlder;

import io.quorate.api.common.ConfigException;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;

import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the versions that an application or its framework has selected for the server's libraries.
 * {@code docs/reference/versions.md} publishes the ranges. Thread-safe.
 */
public final class LibraryVersions {
    /**
     * The supported versions of a library.
     *
     * @param type the binary name of one of its classes
     * @param range a half-open range in Maven's notation
     */
    record Library(String artifact, String type, String range) {}

    /** Starts at the version of protoc, whose output rejects an older runtime. */
    private static final String PROTOBUF = "[4.28.2,5)";

    private static final String GRPC = "[1.66,2)";

    static final List<Library> CORE =
            List.of(
                    new Library("protobuf-java", "com.google.protobuf.Message", PROTOBUF),
                    new Library("grpc-api", "io.grpc.Status", GRPC),
                    new Library("grpc-stub", "io.grpc.stub.ClientCalls", GRPC),
                    new Library("grpc-protobuf", "io.grpc.protobuf.ProtoUtils", GRPC),
                    new Library("jackson-core", "tools.jackson.core.JsonParser", "[3.0,4)"));
    private static final Library TRACING =
            new Library(
                    "opentelemetry-sdk-common", "io.opentelemetry.sdk.common.Clock", "[1.59,2)");
    private static final Library JERSEY =
            new Library("jersey-server", "org.glassfish.jersey.server.Uri", "[4.0.2,5)");

    /** The libraries of optional modules, by a class of the module. */
    static final Map<String, Library> OPTIONAL =
            Map.of(
                    "io.quorate.engine.tracing.OtlpTracerProvider", TRACING,
                    "io.quorate.engine.service.v2.V2Extension", JERSEY,
                    "io.quorate.engine.service.host.HelidonServiceHost", JERSEY);

    private LibraryVersions() {}

    /**
     * Checks the libraries. A version is read from the name of its jar, so for a shaded or renamed
     * jar, this only checks that the generated code links.
     *
     * @throws ConfigException if a library is unsupported; the message has its version and range
     */
    public static void check() {
        for (Library library : CORE) check(library, locate(library.type));
        OPTIONAL.forEach((user, library) -> {
            if (!locate(user).isEmpty()) check(library, locate(library.type));
        });
        try {
            var _ =
                    KVGrpc.getPutMethod()
                            .streamRequest(PutRequest.newBuilder().setLease(1).build());
        } catch (LinkageError e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            String message = "incompatible libraries (%s); use protobuf-java %s and gRPC %s";
            throw new ConfigException(message.formatted(cause, PROTOBUF, GRPC), e);
        }
    }

    /** Checks a library, given the URL of one of its class files. */
    static void check(Library library, String url) {
        Matcher jar =
                Pattern.compile(library.artifact + "-(\\d+(\\.\\d{1,9})+)[^/]*\\.jar!")
                        .matcher(url);
        if (!jar.find()) return;
        String version = jar.group(1);
        String[] bounds = library.range.substring(1).split("[,)]");
        if (!isOlder(version, bounds[0]) && isOlder(version, bounds[1])) return;
        throw new ConfigException(
                "%s %s is not supported; select a version in the range %s in the application's dependency management"
                        .formatted(library.artifact, version, library.range));
    }

    private static String locate(String type) {
        var url =
                LibraryVersions.class
                        .getClassLoader()
                        .getResource(type.replace('.', '/') + ".class");
        return url == null ? "" : url.toString();
    }
}
