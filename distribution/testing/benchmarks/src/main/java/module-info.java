import org.jspecify.annotations.NullMarked;

/** Benchmarks one server process, or two in comparison. */
@NullMarked
module io.quorate.benchmarks {
    requires static transitive org.jspecify;
    requires HdrHistogram;
    requires io.quorate.api.http;
    requires io.quorate.api.proto;
    requires io.quorate.api.common;
}
