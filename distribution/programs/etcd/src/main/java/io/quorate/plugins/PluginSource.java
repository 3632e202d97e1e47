package io.quorate.plugins;

import io.quorate.api.common.Sha256;
import io.quorate.api.optional.OptionalModules;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * The source of a plugin to install.
 *
 * @param location a path, a URL or Maven coordinates
 * @param checksum the SHA-256 of the file or, for an artifact, of each jar, comma-separated; if
 *     empty, downloads over plain HTTP are rejected
 * @param repositories URLs of Maven repositories to search first
 * @param home the installation directory, which contains the Maven Resolver libraries
 */
record PluginSource(
        String location, String checksum, List<String> repositories, Optional<Path> home) {
    private static final String CHECKSUM_SUFFIX = ".sha256";

    /**
     * Copies or downloads the plugin's jars into a directory.
     *
     * @throws IOException if they cannot be found or fail verification
     */
    void fetch(Path directory) throws IOException {
        try {
            fetchInto(directory);
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "%s has an invalid URL or file name (%s); nothing was installed"
                            .formatted(location, e.getMessage()),
                    e);
        }
    }

    private void fetchInto(Path directory) throws IOException {
        Path file = Path.of(location.replaceFirst("^file:(//)?", ""));
        if (Files.isDirectory(file)) {
            copyJars(file, directory);
            if (Files.isDirectory(file.resolve("lib"))) copyJars(file.resolve("lib"), directory);
        } else if (Files.exists(file)) {
            // The file's owner could change it after the verification.
            Path copy = directory.resolveSibling(".source");
            try (InputStream in = Files.newInputStream(file)) {
                Files.copy(in, copy);
                verifyFileChecksum(file, copy);
                unpack(copy, file.getFileName().toString(), directory);
            } finally {
                Files.deleteIfExists(copy);
            }
        } else if (location.matches("https?://.*")) {
            download(URI.create(location), directory);
        } else if (location.matches("[^:/\\s]+:[^:/\\s]+:[^:/\\s]+")) {
            for (Path jar : resolveArtifact(directory.resolveSibling(".repository"))) {
                String name = jar.getFileName().toString();
                // A dependency of type pom only groups other dependencies.
                if (name.endsWith(".jar")) Files.copy(jar, unusedPath(directory, name));
            }
            if (!checksum.isEmpty()) verifyJarChecksums(directory);
        } else {
            throw new IOException(
                    location
                            + " is not an existing file, an HTTP(S) URL or a"
                            + " group:artifact:version; for a plugin of the release, give the path of its ZIP file");
        }
    }

    private void copyJars(Path from, Path to) throws IOException {
        if (!checksum.isEmpty()) throw new IOException("--sha256 cannot be used with a directory");
        try (Stream<Path> files = Files.list(from)) {
            for (Path jar : files.filter(file -> file.toString().endsWith(".jar")).toList()) {
                Files.copy(jar, unusedPath(to, jar.getFileName().toString()));
            }
        }
    }

    /**
     * Verifies the copy of a local file against the given checksum or an adjacent {@code .sha256}
     * file. Both are optional.
     */
    private void verifyFileChecksum(Path file, Path copy) throws IOException {
        Path checksumFile = file.resolveSibling(file.getFileName() + CHECKSUM_SUFFIX);
        if (!checksum.isEmpty()) Checksums.requireMatch(copy, checksum, location);
        else if (Files.exists(checksumFile)) {
            Checksums.requireMatch(copy, Files.readString(checksumFile), location);
        }
    }

    /**
     * Requires a listed checksum for every jar, because over plain HTTP the POM may also have been
     * tampered with.
     */
    private void verifyJarChecksums(Path directory) throws IOException {
        List<String> expected = List.of(checksum.toLowerCase(Locale.ROOT).split("\\s*,\\s*"));
        try (Stream<Path> jars = Files.list(directory)) {
            for (Path jar : jars.sorted().toList()) {
                String actual = Sha256.hexOf(jar);
                if (expected.contains(actual)) continue;
                throw new IOException(
                        "%s has SHA-256 %s, which is not listed in --sha256; nothing was installed"
                                .formatted(jar.getFileName(), actual));
            }
        }
    }

    private static void unpack(Path file, String name, Path directory) throws IOException {
        if (name.endsWith(".jar")) {
            Files.copy(file, directory.resolve(name));
            return;
        }
        if (!name.endsWith(".zip")) {
            throw new IOException(name + " is neither a jar nor a zip of jars");
        }
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                String path = entry.getName().replace('\\', '/');
                String entryFileName = path.substring(path.lastIndexOf('/') + 1);
                if (entryFileName.endsWith(".jar")) {
                    Files.copy(zip, directory.resolve(entryFileName));
                }
            }
        }
    }

    private void download(URI url, Path directory) throws IOException {
        if (checksum.isEmpty() && !url.getScheme().equals("https")) {
            throw new IOException(
                    location
                            + " uses plain HTTP, so its checksum file cannot be trusted; pass"
                            + " --sha256, or use https");
        }
        String name = url.getPath().replaceAll(".*/", "");
        // NORMAL does not follow redirects from HTTPS to HTTP.
        var redirectPolicy =
                checksum.isEmpty() ? HttpClient.Redirect.NORMAL : HttpClient.Redirect.ALWAYS;
        try (HttpClient client =
                HttpClient.newBuilder()
                        .followRedirects(redirectPolicy)
                        .connectTimeout(Duration.ofSeconds(30))
                        .build()) {
            String expected = checksum.isEmpty() ? downloadChecksum(client, url) : checksum;
            // Download next to the target directory, so that a zip does not end up among the jars.
            Path file = directory.resolveSibling(".download");
            try (InputStream in = httpGet(client, url)) {
                Files.copy(in, file);
            }
            Checksums.requireMatch(file, expected, location);
            unpack(file, name, directory);
        }
    }

    private String downloadChecksum(HttpClient client, URI url) throws IOException {
        URI checksumUrl = URI.create(url.toString().replaceFirst("(?=[?#]|$)", CHECKSUM_SUFFIX));
        try (InputStream in = httpGet(client, checksumUrl)) {
            return new String(in.readNBytes(1000), java.nio.charset.StandardCharsets.US_ASCII);
        } catch (IOException e) {
            throw new IOException(
                    "cannot download the checksum file of "
                            + location
                            + " ("
                            + e.getMessage()
                            + "); pass --sha256",
                    e);
        }
    }

    private static InputStream httpGet(HttpClient client, URI url) throws IOException {
        try {
            HttpResponse<InputStream> response =
                    client.send(HttpRequest.newBuilder(url).build(), BodyHandlers.ofInputStream());
            if (response.statusCode() == 200) return response.body();
            response.body().close();
            if (response.headers().firstValue("Location").orElse("").startsWith("http:")) {
                throw new IOException(url + " redirects to plain HTTP; pass --sha256");
            }
            throw new IOException(url + " returned HTTP status " + response.statusCode());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /** Artifacts of different groups can have the same file name. */
    private static Path unusedPath(Path directory, String name) {
        Path path = directory.resolve(name);
        for (int i = 2; Files.exists(path); i++) {
            path = directory.resolve(name.replaceFirst("\\.jar$", "_" + i + ".jar"));
        }
        return path;
    }

    /**
     * Resolves Maven coordinates with {@code distribution/programs/maven-resolver}, which is not on
     * the module path and is loaded in an isolated class loader.
     */
    @SuppressWarnings("unchecked")
    private List<Path> resolveArtifact(Path quarantineDirectory) throws IOException {
        Path librariesDirectory = home.orElse(Path.of("")).resolve("maven");
        if (!Files.isDirectory(librariesDirectory)) {
            throw new IOException(
                    OptionalModules.missing("distribution/maven-resolver", "a Maven artifact")
                            .getMessage());
        }
        ClassLoader callerLoader = Thread.currentThread().getContextClassLoader();
        try (Stream<Path> jars = Files.list(librariesDirectory);
                URLClassLoader loader =
                        new URLClassLoader(
                                jars.map(PluginSource::toUrl).toArray(URL[]::new),
                                ClassLoader.getPlatformClassLoader())) {
            Thread.currentThread().setContextClassLoader(loader);
            return (List<Path>)
                    loader.loadClass("io.quorate.resolver.MavenArtifacts")
                            .getMethod("resolve", String.class, List.class, Path.class)
                            .invoke(
                                    null,
                                    location,
                                    repositories,
                                    checksum.isEmpty() ? null : quarantineDirectory);
        } catch (InvocationTargetException e) {
            throw new IOException(String.valueOf(e.getTargetException().getMessage()), e);
        } catch (ReflectiveOperationException e) {
            throw new IOException(
                    "incompatible Maven Resolver libraries in " + librariesDirectory + ": " + e, e);
        } finally {
            Thread.currentThread().setContextClassLoader(callerLoader);
        }
    }

    private static URL toUrl(Path jar) {
        try {
            return jar.toUri().toURL();
        } catch (IOException e) {
            throw new AssertionError("every path converts to a URL", e);
        }
    }
}
