/**
 * A template for a storage plugin: an in-memory state store that is persisted in a journal. Start
 * reading at {@link HeapStorage}.
 */
package com.example.storage;
