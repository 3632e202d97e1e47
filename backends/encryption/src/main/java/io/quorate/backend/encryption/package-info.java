/**
 * Encryption at rest for any storage backend (ADR 35).
 *
 * <p>{@code KeyFile} holds the operator's keys. {@code EncryptionDecorator} derives the keys of
 * each store from one of them, and {@code RecordCipher} encrypts log entries and values. {@code
 * BlindedKeyspace} also hides the keys of the keyspaces that have user data in them, and {@code
 * SortingCursor} restores their order.
 */
package io.quorate.backend.encryption;
