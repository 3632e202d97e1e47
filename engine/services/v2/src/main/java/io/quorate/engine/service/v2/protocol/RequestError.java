package io.quorate.engine.service.v2.protocol;

/** The v2 error codes and messages, as in etcd, for failures that do not come from the v2 store. */
public enum RequestError {
    UNAUTHORIZED(110, "The request requires user authentication"),
    PREVIOUS_VALUE_EMPTY(201, "PrevValue is Required in POST form"),
    TTL_NOT_A_NUMBER(202, "The given TTL in POST form is not a number"),
    INDEX_NOT_A_NUMBER(203, "The given index in POST form is not a number"),
    INVALID_FIELD(209, "Invalid field"),
    INVALID_FORM(210, "Invalid POST form"),
    VALUE_ON_REFRESH(211, "Value provided on refresh"),
    NO_TTL_ON_REFRESH(212, "A TTL must be provided on refresh"),
    RAFT(300, "Raft Internal Error");

    final int code;
    final String message;

    RequestError(int code, String message) {
        this.code = code;
        this.message = message;
    }
}
