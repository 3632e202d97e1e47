/**
 * An example of a third-party storage plugin: a state store on RocksDB. Start reading at {@link
 * RocksStorageProvider} and {@code RocksStateStore}.
 */
package com.example.rocks;
