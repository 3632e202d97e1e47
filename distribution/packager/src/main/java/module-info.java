/** {@code bin/quorate-pack}: one file becomes tarballs, a container image and packages. */
module io.quorate.packager {
    requires io.quorate.api.text;
    requires io.quorate.cli;
    requires org.snakeyaml.engine;
}
