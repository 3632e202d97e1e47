package io.quorate.engine.v2store;

/** The errors of the v2 store, with the codes and messages of etcd's v2 API. */
public enum V2StoreError {
    KEY_NOT_FOUND(100, "Key not found"),
    COMPARE_FAILED(101, "Compare failed"),
    NOT_A_FILE(102, "Not a file"),
    NOT_A_DIRECTORY(104, "Not a directory"),
    KEY_EXISTS(105, "Key already exists"),
    ROOT_IS_READ_ONLY(107, "Root is read only"),
    DIRECTORY_NOT_EMPTY(108, "Directory not empty"),
    HISTORY_CLEARED(401, "The event in requested index is outdated and cleared");

    private final int code;
    private final String message;

    V2StoreError(int code, String message) {
        this.code = code;
        this.message = message;
    }

    public int code() {
        return code;
    }

    public String message() {
        return message;
    }
}
