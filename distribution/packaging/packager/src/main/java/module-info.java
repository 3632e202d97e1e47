import org.jspecify.annotations.NullMarked;

/** {@code bin/quorate-pack}, which builds tarballs and Linux packages from a recipe. */
@NullMarked
module io.quorate.packager {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    requires io.quorate.cli;
    requires io.quorate.spi.plugin;
    requires org.apache.commons.compress;
    requires org.snakeyaml.engine;
}
