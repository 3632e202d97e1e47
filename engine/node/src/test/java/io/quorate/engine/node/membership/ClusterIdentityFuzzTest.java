package io.quorate.engine.node.membership;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;

import io.quorate.engine.node.membership.ClusterIdentity.DirectoryId;
import io.quorate.engine.node.membership.ClusterIdentity.Origin;
import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** A fuzz target for the cluster identity in the messages of peers. */
class ClusterIdentityFuzzTest {
    @FuzzTarget(allowedExceptions = IllegalArgumentException.class)
    void identity(byte[] input) {
        ByteString encoded = ClusterIdentity.decode(ByteString.copyFrom(input)).encoded();
        assertEquals(encoded, assertDoesNotThrow(() -> ClusterIdentity.decode(encoded)).encoded());
    }

    static List<byte[]> identitySeeds() {
        var first = ClusterIdentity.of(1, new DirectoryId(2, 3, Origin.BOOTSTRAPPED));
        var second = ClusterIdentity.of(-4, new DirectoryId(5, 6, Origin.JOINED));
        return List.of(first.merge(second).encoded().toByteArray());
    }
}
