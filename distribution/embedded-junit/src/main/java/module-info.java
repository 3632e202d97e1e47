/** Embedded servers as parameters of JUnit tests. */
module io.quorate.embedded.junit {
    requires transitive io.quorate.embedded;
    requires transitive org.junit.jupiter.api;

    exports io.quorate.embedded.junit;
}
