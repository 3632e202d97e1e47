package io.quorate.engine.state.alarm;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.AlarmMember;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.StorageException;

/**
 * Encodes an alarm as an {@code etcdserverpb.AlarmMember} (memberID 1, alarm 2). As in etcd's
 * {@code alarm} bucket, the encoding is the record's key, and the value is empty.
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
     * Decodes an alarm.
     *
     * @throws StorageException.CorruptionException if the bytes are not an encoding that {@link
     *     #encode} produces
     */
    public static Alarm decode(byte[] record) {
        try {
            AlarmMember alarm = AlarmMember.parseFrom(record);
            if (!alarm.getUnknownFields().isEmpty()) throw malformedRecordException();
            return new Alarm(alarm.getMemberID(), alarm.getAlarmValue());
        } catch (InvalidProtocolBufferException e) {
            throw malformedRecordException();
        }
    }

    private static StorageException malformedRecordException() {
        return Keyspaces.corruption("keyspace alarm: a record is not an etcdserverpb.AlarmMember");
    }
}
