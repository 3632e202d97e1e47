import org.jspecify.annotations.NullMarked;

/** The class loaders of plugins, for the server and the TCK. Not a public API. */
@NullMarked
@SuppressWarnings("module") // The targets of the export are compiled later.
module io.quorate.spi.loader {
    requires static transitive org.jspecify;
    requires io.quorate.spi.storage;
    requires java.sql;

    exports io.quorate.spi.loader to
            io.quorate.engine.server,
            io.quorate.spi.tck;

    uses java.sql.Driver;
}
