package io.quorate.packager;

import io.quorate.api.common.Product;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Gives the scripts, the configuration files and the manual of an installation a product's names.
 */
record Renaming(Product product) {
    private static final List<String> NAME_KEYS =
            List.of("server", "client", "offline-tool", "unit", "user", "directory");
    private static final int MAX_PORT = 65535;

    /** In these pages, etcd's names mostly mean etcd's own files and tools. */
    private static final Set<String> PAGES_ABOUT_ETCD =
            Set.of(
                    "differences.md",
                    "installation-scripts.md",
                    "kubeadm.md",
                    "migrate-from-etcd.md",
                    "migrate-v2-data.md",
                    "mixed-clusters.md",
                    "replace-debian-etcd.md",
                    "roll-back-to-etcd.md");

    /** In a script, this word is always the program, unless it is part of a module's name. */
    private static final Pattern SERVER_IN_SCRIPT =
            Pattern.compile("(?<![\\w./-])etcd(?![\\w.*]|-v)");

    /** Reads the recipe's keys {@code names} and {@code ports}, either of which may be empty. */
    static Product parse(String title, String version, Map<?, ?> names, Map<?, ?> ports) {
        Recipe.requireKnownKeys(names, NAME_KEYS);
        Recipe.requireKnownKeys(ports, List.of("client", "peer"));
        Product etcd = Product.STANDARD;
        if (!names.isEmpty() && !names.containsKey("server")) {
            throw new PackagingException(
                    "names needs the key server, from which the other names are derived");
        }
        String server = name(names, "server", etcd.server());
        var product =
                new Product(
                        title,
                        version,
                        server,
                        name(names, "client", server + "ctl"),
                        name(names, "offline-tool", server + "utl"),
                        name(names, "unit", server),
                        name(names, "user", server),
                        name(names, "directory", server),
                        port(ports, "client", etcd.clientPort(), etcd.peerPort()),
                        port(ports, "peer", etcd.peerPort(), etcd.clientPort()));
        if (Set.copyOf(product.commands()).size() < product.commands().size()) {
            throw new PackagingException("names: the three commands must differ");
        }
        if (product.clientPort() == product.peerPort()) {
            throw new PackagingException("ports: the client port and the peer port must differ");
        }
        return product;
    }

    private static String name(Map<?, ?> names, String key, String defaultName) {
        if (!names.containsKey(key)) return defaultName;
        String name = Recipe.optionalString(names, key).orElse("");
        if (!name.matches("(?=.{2,28}$)[a-z][a-z0-9]*+(-[a-z0-9]++)*+")) {
            throw new PackagingException(
                    "names: invalid %s \"%s\"; use 2 to 28 lower-case letters, digits and single hyphens, starting with a letter"
                            .formatted(key, name));
        }
        if (name.matches("etcd.*|quorate|quorate-pack|root")) {
            throw new PackagingException(
                    "names: the %s \"%s\" would be confused with etcd, Quorate or root; choose a name of your own"
                            .formatted(key, name));
        }
        return name;
    }

    private static int port(Map<?, ?> ports, String key, int defaultPort, int otherPortOfEtcd) {
        if (!ports.containsKey(key)) return defaultPort;
        String text = Recipe.optionalString(ports, key).orElse("");
        int port = text.matches("[0-9]{1,5}") ? Integer.parseInt(text) : 0;
        if (port >= 1024 && port <= MAX_PORT && port != otherPortOfEtcd) return port;
        throw new PackagingException(
                "ports: invalid %s port \"%s\"; use a number from 1024 to %d other than %d"
                        .formatted(key, text, MAX_PORT, otherPortOfEtcd));
    }

    /** Rewrites and renames the files that came from the base installation. */
    void applyTo(Path home) throws IOException {
        for (Path script : FileTrees.findFiles(home.resolve("bin"))) rewrite(script, this::script);
        for (Path file : FileTrees.findFiles(home.resolve("conf"))) {
            rewrite(file, this::configuration);
        }
        rewrite(home.resolve("Dockerfile"), this::configuration);
        for (Path page : FileTrees.findFiles(home.resolve("docs"))) {
            if (!PAGES_ABOUT_ETCD.contains(page.getFileName().toString())) {
                rewrite(page, product::renameAll);
            }
        }
    }

    private void rewrite(Path file, UnaryOperator<String> renamer) throws IOException {
        Files.writeString(file, renamer.apply(Files.readString(file)));
        String name = file.getFileName().toString();
        Files.move(file, file.resolveSibling(renamer.apply(name)));
    }

    private String script(String text) {
        return SERVER_IN_SCRIPT.matcher(product.rename(text)).replaceAll(product.server());
    }

    private String configuration(String text) {
        if (!product.isRenamed()) return product.renameAll(text);
        String commands =
                "\"$INSTALLATION\"/bin/"
                        + String.join(" \"$INSTALLATION\"/bin/", product.commands());
        // First, because the Dockerfile's user would pass for a command.
        String withOwnUser =
                text.replaceAll("(?<=-[og] |echo ')etcd\\b", product.user())
                        .replaceAll("\\betcd(?=-(?:\\d|data|\\{ordinal}))", product.server());
        return product.renameAll(withOwnUser)
                .replaceAll("(?m)^User=etcd$", "User=" + product.user())
                .replaceAll("(?m)^(\\w+Directory)=etcd$", "$1=" + product.directory())
                .replaceAll("(?m)^(name:| +-) etcd$", "$1 " + product.server())
                .replace("systemctl edit etcd", "systemctl edit " + product.unit())
                .replace("\"$INSTALLATION\"/bin/etcd*", commands)
                .replace(".*etcd.*", ".*" + product.server() + ".*")
                .replace("has etcd in its name", "has " + product.server() + " in its name")
                .replace("contains \"etcd\"", "contains \"" + product.server() + "\"");
    }
}
