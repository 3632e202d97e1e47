/** {@code bin/quorate-pack}: one file becomes tarballs, a container image and packages. */
module io.quorate.packager {
    requires io.quorate.api.common;
    requires io.quorate.cli;
    requires org.snakeyaml.engine;
}
