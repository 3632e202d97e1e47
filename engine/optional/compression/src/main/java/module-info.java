import org.jspecify.annotations.NullMarked;

/** Adds the LZ4 library, which continuous backups need. */
@NullMarked
module io.quorate.engine.compression {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    requires org.lz4.java;

    provides io.quorate.api.optional.OptionalLibrary with
            io.quorate.engine.compression.Lz4Library;
}
