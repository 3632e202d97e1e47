package io.quorate.engine.node.codec;

import static com.google.protobuf.CodedOutputStream.computeByteArraySizeNoTag;
import static com.google.protobuf.CodedOutputStream.computeBytesSizeNoTag;
import static com.google.protobuf.CodedOutputStream.computeMessageSizeNoTag;
import static com.google.protobuf.CodedOutputStream.computeUInt64SizeNoTag;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes {@link PeerMessage}s as etcd's {@code raftpb.Message}, for all transports (ADR 23).
 * Fields are written directly into an array of the exact size; generated classes would allocate
 * objects for each entry and copy its data once more.
 *
 * <p>The type is written first, so that a transport can inspect it. Numeric fields are written even
 * if they are 0, as in etcd 3.5 and 3.6, and are optional when decoding. The responses of storage
 * messages are local and are not encoded. {@link Envelope} lists the extensions.
 */
public final class RaftMessageCodec {
    private static final int VARINT = WireFormat.WIRETYPE_VARINT;
    private static final int BYTES = WireFormat.WIRETYPE_LENGTH_DELIMITED;

    // Field tags of a message. Each tag takes one byte.
    private static final int TYPE = 1 << 3 | VARINT;
    private static final int TO = 2 << 3 | VARINT;
    private static final int FROM = 3 << 3 | VARINT;
    private static final int TERM = 4 << 3 | VARINT;
    private static final int LOG_TERM = 5 << 3 | VARINT;
    private static final int INDEX = 6 << 3 | VARINT;
    private static final int ENTRY = 7 << 3 | BYTES;
    private static final int COMMIT = 8 << 3 | VARINT;
    private static final int SNAPSHOT = 9 << 3 | BYTES;
    private static final int REJECT = 10 << 3 | VARINT;
    private static final int REJECT_HINT = 11 << 3 | VARINT;
    private static final int CONTEXT = 12 << 3 | BYTES;
    private static final int VOTE = 13 << 3 | VARINT;

    // The tags of Quorate's own fields, which take two bytes.

    private static final int REQUESTED_VERSION = 1001 << 3 | VARINT;
    private static final int IDENTITY = 1002 << 3 | BYTES;
    private static final int CONNECTED_VOTERS = 1003 << 3 | BYTES;
    private static final int ROLE = 1004 << 3 | VARINT;
    private static final int TIMELINE = 1005 << 3 | VARINT;
    private static final int NEEDED_VERSION = 1006 << 3 | VARINT;

    /** Added to the type of a restricted message. */
    private static final int RESTRICTED_TYPE_OFFSET = 64;

    // Field tags of an entry.
    private static final int ENTRY_TYPE = 1 << 3 | VARINT;
    private static final int ENTRY_TERM = 2 << 3 | VARINT;
    private static final int ENTRY_INDEX = 3 << 3 | VARINT;
    private static final int ENTRY_DATA = 4 << 3 | BYTES;

    private static final MessageType[] MESSAGE_TYPES = MessageType.values();
    private static final EntryType[] ENTRY_TYPES = EntryType.values();
    private static final byte[] EMPTY = {};

    /**
     * The most entries in a message. An append of 1 MiB, the limit of both etcd and this server,
     * has fewer.
     */
    private static final int MAX_ENTRIES = 1 << 18;

    /** The heap size of a decoded message, and of an entry in it, without their data. */
    private static final int MESSAGE_OVERHEAD_BYTES = 160;

    private static final int ENTRY_OVERHEAD_BYTES = 72;

    private RaftMessageCodec() {}

    /** Encodes a message without extensions. */
    public static byte[] encode(Message message) {
        return encode(Envelope.of(RaftMessage.of(message, false)));
    }

    /** Encodes a message with its extensions. */
    public static byte[] encode(Envelope envelope) {
        RaftMessage wire = toWire(envelope.message());
        Message message = wire.message();
        var snapshot =
                message.snapshot() == null
                        ? null
                        : SnapshotMetadataCodec.toProto(message.snapshot());
        int snapshotBytes = snapshot == null ? 0 : 1 + computeMessageSizeNoTag(snapshot);
        long role = wire.role().encode();
        long timeline = envelope.timelineId();
        long size =
                encodedSize(message)
                        + snapshotBytes
                        + (role == 0 ? 0 : 2 + computeUInt64SizeNoTag(role))
                        + (timeline == 0 ? 0 : 2 + computeUInt64SizeNoTag(timeline))
                        + extensionSize(envelope.identity())
                        + extensionSize(wire.connectedVoters())
                        + versionSize(wire.requestedVersion())
                        + versionSize(wire.neededVersion());
        byte[] bytes = new byte[Math.toIntExact(size)];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            int typeOffset = wire.restricted() ? RESTRICTED_TYPE_OFFSET : 0;
            writeField(out, TYPE, message.type().ordinal() + typeOffset);
            writeField(out, TO, message.to());
            writeField(out, FROM, message.from());
            writeField(out, TERM, message.term());
            writeField(out, LOG_TERM, message.logTerm());
            writeField(out, INDEX, message.index());
            for (Entry entry : message.entries()) {
                writeField(out, ENTRY, encodedSize(entry));
                writeField(out, ENTRY_TYPE, entry.type().ordinal());
                writeField(out, ENTRY_TERM, entry.term());
                writeField(out, ENTRY_INDEX, entry.index());
                writeField(out, ENTRY_DATA, entry.data());
            }
            writeField(out, COMMIT, message.commit());
            if (snapshot != null) {
                out.writeMessage(WireFormat.getTagFieldNumber(SNAPSHOT), snapshot);
            }
            writeField(out, REJECT, message.reject() ? 1 : 0);
            writeField(out, REJECT_HINT, message.rejectHint());
            writeField(out, CONTEXT, message.context());
            writeField(out, VOTE, message.vote());

            writeVersion(out, REQUESTED_VERSION, wire.requestedVersion());
            writeExtension(out, IDENTITY, envelope.identity());
            writeExtension(out, CONNECTED_VOTERS, wire.connectedVoters());
            if (role != 0) out.writeUInt64(WireFormat.getTagFieldNumber(ROLE), role);
            if (timeline != 0) out.writeUInt64(WireFormat.getTagFieldNumber(TIMELINE), timeline);
            writeVersion(out, NEEDED_VERSION, wire.neededVersion());
        } catch (IOException e) {
            throw new AssertionError("computed message size is too small", e);
        }
        out.checkNoSpaceLeft();
        return bytes;
    }

    private static void writeField(CodedOutputStream out, int tag, long number) throws IOException {
        out.write((byte) tag);
        out.writeUInt64NoTag(number);
    }

    private static void writeField(CodedOutputStream out, int tag, byte[] bytes)
            throws IOException {
        if (bytes.length == 0) return;
        out.write((byte) tag);
        out.writeByteArrayNoTag(bytes);
    }

    private static void writeVersion(CodedOutputStream out, int tag, int version)
            throws IOException {
        if (version == RaftMessage.NO_VERSION) return;
        out.writeUInt32NoTag(tag);
        out.writeUInt32NoTag(version);
    }

    private static void writeExtension(CodedOutputStream out, int tag, ByteString bytes)
            throws IOException {
        if (!bytes.isEmpty()) out.writeBytes(WireFormat.getTagFieldNumber(tag), bytes);
    }

    private static int extensionSize(ByteString bytes) {
        return bytes.isEmpty() ? 0 : 2 + computeBytesSizeNoTag(bytes);
    }

    private static int versionSize(int version) {
        return version == RaftMessage.NO_VERSION
                ? 0
                : 2 + CodedOutputStream.computeUInt32SizeNoTag(version);
    }

    /** Returns the encoded size, excluding the snapshot. */
    private static long encodedSize(Message message) {
        long size =
                encodedSize(message.type().ordinal())
                        + encodedSize(message.to())
                        + encodedSize(message.from());
        size +=
                encodedSize(message.term())
                        + encodedSize(message.logTerm())
                        + encodedSize(message.index());
        size +=
                encodedSize(message.commit())
                        + encodedSize(message.context())
                        + encodedSize(message.vote());
        size += encodedSize(message.reject() ? 1 : 0) + encodedSize(message.rejectHint());
        for (Entry entry : message.entries()) {
            int entryBytes = encodedSize(entry);
            size += encodedSize(entryBytes) + entryBytes;
        }
        return size;
    }

    private static int encodedSize(Entry entry) {
        return encodedSize(entry.type().ordinal())
                + encodedSize(entry.term())
                + encodedSize(entry.index())
                + encodedSize(entry.data());
    }

    private static int encodedSize(long number) {
        return 1 + computeUInt64SizeNoTag(number);
    }

    private static int encodedSize(byte[] bytes) {
        return bytes.length == 0 ? 0 : 1 + computeByteArraySizeNoTag(bytes);
    }

    /**
     * Decodes the fields that etcd defines, of any kind of message. Protobuf has no end marker, so
     * the transport must guarantee that the bytes are complete.
     *
     * @throws IllegalArgumentException if the bytes are malformed, which means that the sender is
     *     faulty or runs an incompatible release
     */
    public static Message decode(byte[] bytes) {
        return toWire(decodeEnvelope(bytes).message()).message();
    }

    /** Like {@link #decode}, but returns the typed message with its extensions. */
    public static Envelope decodeEnvelope(byte[] bytes) {
        try {
            return readMessage(CodedInputStream.newInstance(bytes));
        } catch (IOException e) {
            throw new IllegalArgumentException("truncated or malformed message", e);
        }
    }

    /**
     * Returns the heap that {@link #decode} needs besides a copy of the data, without decoding. An
     * entry of two bytes becomes an object, so the size of the message is no guide.
     */
    public static long decodedOverhead(byte[] bytes) {
        long overhead = MESSAGE_OVERHEAD_BYTES;
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (tag == ENTRY) overhead += ENTRY_OVERHEAD_BYTES;
                in.skipField(tag);
            }
        } catch (IOException e) {
            // Decoding fails no later than at this point.
        }
        return overhead;
    }

    private static Envelope readMessage(CodedInputStream in) throws IOException {
        MessageType type = null;
        boolean restricted = false;

        int requestedVersion = RaftMessage.NO_VERSION;
        int neededVersion = RaftMessage.NO_VERSION;
        ByteString identity = ByteString.EMPTY;
        ByteString connectedVoters = ByteString.EMPTY;
        MemberRole role = MemberRole.DEFAULT;
        long timeline = Envelope.NO_TIMELINE;
        long to = 0;
        long from = 0;
        long term = 0;
        long logTerm = 0;
        long index = 0;
        long commit = 0;
        long vote = 0;
        long rejectHint = 0;
        boolean reject = false;
        byte[] context = EMPTY;
        Snapshot snapshot = null;
        List<Entry> entries = new ArrayList<>();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            long number = isNumber(tag) ? in.readUInt64() : 0;
            switch (tag) {
                case TYPE -> {
                    long restrictedOrdinal = number - RESTRICTED_TYPE_OFFSET;
                    restricted = restrictedOrdinal >= 0 && restrictedOrdinal < MESSAGE_TYPES.length;
                    type =
                            byOrdinal(
                                    MESSAGE_TYPES,
                                    restricted ? restrictedOrdinal : number,
                                    "message");
                }
                case TO -> to = number;
                case FROM -> from = number;
                case TERM -> term = number;
                case LOG_TERM -> logTerm = number;
                case INDEX -> index = number;
                case ENTRY -> {
                    if (entries.size() == MAX_ENTRIES) {
                        throw new IllegalArgumentException("message has too many entries");
                    }
                    entries.add(readEntry(in));
                }
                case COMMIT -> commit = number;
                case SNAPSHOT -> snapshot = SnapshotMetadataCodec.read(in);
                case REJECT -> reject = number != 0;
                case REJECT_HINT -> rejectHint = number;
                case CONTEXT -> context = in.readByteArray();
                case VOTE -> vote = number;

                case REQUESTED_VERSION -> requestedVersion = (int) number;
                case IDENTITY -> identity = in.readBytes();
                case CONNECTED_VOTERS -> connectedVoters = in.readBytes();
                case ROLE -> role = MemberRole.decode(number);
                case TIMELINE -> timeline = number;
                case NEEDED_VERSION -> neededVersion = (int) number;
                default -> {
                    if (!isNumber(tag)) in.skipField(tag);
                }
            }
        }
        if (type == null) throw new IllegalArgumentException("message has no type");
        var message =
                new Message(
                        type,
                        to,
                        from,
                        term,
                        logTerm,
                        index,
                        entries,
                        commit,
                        vote,
                        snapshot,
                        reject,
                        rejectHint,
                        context,
                        List.of());
        var wire =
                new RaftMessage(
                        message,
                        restricted,
                        requestedVersion,
                        neededVersion,
                        connectedVoters,
                        role);
        return new Envelope(fromWire(wire, identity, timeline), identity, timeline);
    }

    /**
     * Tests whether a field is a number. The decoders read all numbers in one place, because the
     * JIT compiler inlines protobuf's long varint parser at each call.
     */
    private static boolean isNumber(int tag) {
        return WireFormat.getTagWireType(tag) == VARINT;
    }

    /** Reverses {@link #toWire}. Other local messages stay Raft messages, and fail validation. */
    private static PeerMessage fromWire(RaftMessage wire, ByteString identity, long timeline) {
        Message m = wire.message();
        byte[] body = m.context();
        return switch (m.type()) {
            case SNAP_STATUS -> wire.restricted() ? PeerCall.decode(m.to(), m.from(), body) : wire;
            case UNREACHABLE -> {
                if (m.reject() && !identity.isEmpty() && body.length == Long.BYTES) {
                    yield new IdentityRefusal(m.to(), m.from(), ByteBuffer.wrap(body).getLong());
                }
                yield !m.reject() && timeline != Envelope.NO_TIMELINE
                        ? new TimelineNotice(m.to(), m.from(), ByteString.copyFrom(body))
                        : wire;
            }
            default -> wire;
        };
    }

    /** Implements the last rows of the table in {@link Envelope}. */
    private static RaftMessage toWire(PeerMessage message) {
        return switch (message) {
            case RaftMessage raft -> raft;
            case IdentityRefusal(long to, long from, long directoryId) -> {
                byte[] body = ByteBuffer.allocate(Long.BYTES).putLong(directoryId).array();
                yield carrier(MessageType.UNREACHABLE, to, from, true, body);
            }
            case TimelineNotice(long to, long from, ByteString timeline) ->
                    carrier(MessageType.UNREACHABLE, to, from, false, timeline.toByteArray());
            case PeerCall call ->
                    carrier(MessageType.SNAP_STATUS, call.to(), call.from(), false, call.encode());
        };
    }

    private static RaftMessage carrier(
            MessageType type, long to, long from, boolean reject, byte[] body) {
        return RaftMessage.of(
                new Message(
                        type, to, from, 0, 0, 0, List.of(), 0, 0, null, reject, 0, body, List.of()),
                /* restricted= */ type == MessageType.SNAP_STATUS);
    }

    private static Entry readEntry(CodedInputStream in) throws IOException {
        int outerLimit = in.pushLimit(in.readRawVarint32());
        EntryType type = EntryType.NORMAL;
        long term = 0;
        long index = 0;
        byte[] data = EMPTY;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            long number = isNumber(tag) ? in.readUInt64() : 0;
            switch (tag) {
                case ENTRY_TYPE -> type = byOrdinal(ENTRY_TYPES, number, "entry");
                case ENTRY_TERM -> term = number;
                case ENTRY_INDEX -> index = number;
                case ENTRY_DATA -> data = in.readByteArray();
                // Reject unknown fields: dropping one would make the local log differ from the
                // leader's.
                default ->
                        throw new IllegalArgumentException(
                                "unknown entry field " + WireFormat.getTagFieldNumber(tag));
            }
        }
        in.popLimit(outerLimit);
        return new Entry(term, index, type, data);
    }

    private static <T> T byOrdinal(T[] types, long ordinal, String kind) {
        if (ordinal < 0 || ordinal >= types.length) {
            throw new IllegalArgumentException("unknown " + kind + " type " + ordinal);
        }
        return types[(int) ordinal];
    }
}
