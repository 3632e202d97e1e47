package io.quorate.backend.file;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.ResourceContract;

class FileResourceIT extends ResourceContract {
    @Override
    protected StorageProvider provider() {
        return new FileStorageProvider();
    }
}
