/** The load tool: measures a server process, or two in turn, and storage plugins alone. */
module io.quorate.benchmarks {
    requires HdrHistogram;
    requires io.quorate.api.http;
    requires io.quorate.api.json;
    requires io.quorate.api.proto;
    requires io.quorate.api.common;
    requires io.quorate.spi.storage;
    requires org.apache.httpcomponents.core5.httpcore5;

    uses io.quorate.spi.storage.StorageProvider;
}
