package io.quorate.benchmarks.client;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;

import java.util.Locale;
import java.util.SplittableRandom;

/**
 * One combination of load parameters, with the keys and values that it generates.
 *
 * @param connections the number of HTTP/2 connections, at most one per client
 * @param clients the number of requests in flight over all connections
 * @param keys the number of distinct keys
 * @param rate requests per second for an open loop, or 0 for a closed loop
 */
public record LoadProfile(
        int connections, int clients, int valueBytes, int keys, int rate, int members) {

    private static final int KEY_BYTES = 16;
    private static final int DEFAULT_VALUE_BYTES = 256;

    /**
     * Returns the profile's name in the results: the client count and any non-default parameters.
     */
    public String displayName() {
        StringBuilder name = new StringBuilder(pluralize(clients, "client"));
        if (members > 1) name.append(", ").append(pluralize(members, "member"));
        if (valueBytes != DEFAULT_VALUE_BYTES) {
            name.append(String.format(Locale.ROOT, ", values of %,d B", valueBytes));
        }
        if (rate > 0) name.append(String.format(Locale.ROOT, ", %,d requests/s", rate));
        return name.toString();
    }

    public static String pluralize(long count, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", count, noun, count == 1 ? "" : "s");
    }

    /** Returns the key with this index: its decimal digits, padded with zeros. */
    public ByteString key(long index) {
        String digits = Long.toString(index);
        return ByteString.copyFromUtf8("0".repeat(KEY_BYTES - digits.length()) + digits);
    }

    /** Returns an incompressible value that depends only on the index. */
    private ByteString value(long index) {
        byte[] value = new byte[valueBytes];
        new SplittableRandom(index).nextBytes(value);
        return ByteString.copyFrom(value);
    }

    /** Returns a request that writes the key and the value with this index. */
    public PutRequest put(long index) {
        return PutRequest.newBuilder().setKey(key(index)).setValue(value(index)).build();
    }
}
