import org.jspecify.annotations.NullMarked;

/** Injects embedded servers and clusters into JUnit tests. */
@NullMarked
module io.quorate.embedded.junit {
    requires static transitive org.jspecify;
    requires transitive io.quorate.embedded;
    requires transitive org.junit.jupiter.api;

    exports io.quorate.embedded.junit;
}
