import org.jspecify.annotations.NullMarked;

/** Benchmarks one server process, two in comparison, or a storage plugin in isolation. */
@NullMarked
module io.quorate.benchmarks {
    requires static transitive org.jspecify;
    requires HdrHistogram;
    requires io.quorate.api.http;
    requires io.quorate.api.json;
    requires io.quorate.api.proto;
    requires io.quorate.api.common;
    requires io.quorate.spi.storage;
    requires org.apache.httpcomponents.core5.httpcore5;

    uses io.quorate.spi.storage.StorageProvider;
}
