/**
 * {@code bin/quorate-pack}, which builds tarballs, a container image and Linux packages from a
 * recipe.
 */
module io.quorate.packager {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    requires io.quorate.cli;
    requires org.snakeyaml.engine;
}
