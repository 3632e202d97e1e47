import org.jspecify.annotations.NullMarked;

/** An optional storage decorator that encrypts the Raft log and the state store at rest. */
@NullMarked
module io.quorate.backend.encryption {
    requires static transitive org.jspecify;
    requires com.google.crypto.tink;
    requires io.quorate.spi.storage;

    provides io.quorate.spi.storage.StorageDecoratorProvider with
            io.quorate.backend.encryption.EncryptionProvider;
}
