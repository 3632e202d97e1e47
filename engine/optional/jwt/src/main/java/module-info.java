import org.jspecify.annotations.NullMarked;

/** Adds the Nimbus library, which JWT auth tokens need. */
@NullMarked
module io.quorate.engine.jwt {
    requires static transitive org.jspecify;
    requires io.quorate.api.common;
    requires com.nimbusds.jose.jwt;

    provides io.quorate.api.optional.OptionalLibrary with
            io.quorate.engine.jwt.NimbusLibrary;
}
