package io.quorate.engine.state.alarm;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.AlarmMember;
import io.quorate.engine.state.model.Alarm;
import io.quorate.spi.storage.StorageException;

/**
 * An alarm as the key of its row, in the wire form of etcdserverpb.AlarmMember: memberID 1, alarm
 * 2, zero fields left out. The row's value is empty, as in etcd's bucket.
 */
public final class AlarmCodec {
    private AlarmCodec() {}

    public static byte[] encode(Alarm alarm) {
        return AlarmMember.newBuilder()
                .setMemberID(alarm.memberId())
                .setAlarmValue(alarm.type())
                .build()
                .toByteArray();
    }

    /**
     * @throws StorageException.CorruptionException when it is not what {@link #encode} writes
     */
    public static Alarm decode(byte[] record) {
        try {
            AlarmMember alarm = AlarmMember.parseFrom(record);
            if (!alarm.getUnknownFields().isEmpty()) throw malformed();
            return new Alarm(alarm.getMemberID(), alarm.getAlarmValue());
        } catch (InvalidProtocolBufferException e) {
            throw malformed();
        }
    }

    private static StorageException malformed() {
        return new StorageException.CorruptionException(
                "keyspace alarm: a row is not an etcdserverpb.AlarmMember; restore this member from"
                        + " a snapshot or from its peers",
                null);
    }
}
