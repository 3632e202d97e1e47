package io.quorate.engine.state.command;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.api.proto.DeleteRangeRequest;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Recognizes the transaction with which a client releases a lock, or resigns from an election. */
final class LockReleases {
    /** The end of {@code NAME/LEASE}, with a generated lease ID and the Java client's suffix. */
    private static final Pattern LEASE_SUFFIX =
            Pattern.compile("/[0-9a-f]{11,16}(-[0-9]{1,9})?\\z");

    private static final int MAX_SUFFIX_BYTES = 27;

    /** Allows a key of 1 KiB. */
    private static final int MAX_BYTES = 2 * 1024 + 64;

    private LockReleases() {}

    static boolean matches(Compare condition, DeleteRangeRequest delete) {
        ByteString key = delete.getKey();
        if (condition.getTarget() != CompareTarget.CREATE
                || condition.getCreateRevision() <= 0
                || condition.getResult() != CompareResult.EQUAL
                || !condition.getRangeEnd().isEmpty()
                || !delete.getRangeEnd().isEmpty()
                || delete.getPrevKv()
                || condition.getSerializedSize() + delete.getSerializedSize() > MAX_BYTES
                || !key.equals(condition.getKey())) {
            return false;
        }
        ByteString end = key.substring(Math.max(0, key.size() - MAX_SUFFIX_BYTES));
        return LEASE_SUFFIX.matcher(end.toString(StandardCharsets.ISO_8859_1)).find();
    }
}
