package io.quorate.api.http.server.helidon;

import io.quorate.api.http.memory.BufferCharge;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.memory.ServerMemory.Priority;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.ReentrantLock;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * Drives the {@link SSLEngine} of a {@link ClientSocket}. Between reads it buffers only an
 * incomplete record. That record and the state of the handshake are charged to the server's memory.
 * The engine must not have delegated tasks. One thread may read while another writes.
 */
final class SslEngineDriver {
    private static final byte[] EMPTY = {};

    /** The heap of a handshake beyond what grows with the client's messages. */
    private static final int HANDSHAKE_BYTES = 12 << 10;

    /** The ratio of the heap of parsed handshake messages and certificates to their encoding. */
    private static final int PARSED_SIZE_FACTOR = 4;

    /**
     * The engine requires room for a record of the maximum size, however little it encrypts. All
     * connections share these buffers, and none holds one while it is blocked.
     */
    private static final BlockingQueue<ByteBuffer> RECORD_BUFFERS = new ArrayBlockingQueue<>(16);

    /** A batch has room for the records of a full HTTP/2 write buffer. */
    private static final int BATCH_BYTES = 112 << 10;

    private static final int MAX_BATCHES = 4;

    private static final int RECORD_HEADER_BYTES = 5;
    private static final int HANDSHAKE_RECORD = 22;

    /** A client that sends its handshake in more pieces can be evicted while it waits. */
    private static final int MAX_PROTECTED_STEPS = 8;

    /** The most plaintext that one record can hold (RFC 8446 §5.1). */
    private static final int MAX_FRAGMENT_BYTES = 16 << 10;

    /**
     * Buffers in which several records are collected for one socket write. A connection holds one
     * while it is blocked, so their number is limited. Without one, it writes record by record.
     */
    private static final BlockingQueue<ByteBuffer> BATCH_BUFFERS =
            new ArrayBlockingQueue<>(MAX_BATCHES);

    private static final Semaphore BATCH_PERMITS = new Semaphore(MAX_BATCHES);

    private final ClientSocket socket;
    private final SSLEngine engine;
    private final ServerMemory memory;
    private final BufferCharge charge;
    private final boolean essential;
    private final ReentrantLock writeLock = new ReentrantLock();

    private volatile boolean established;
    private volatile Certificate @Nullable [] verifiedChain;
    private volatile int heldBytes = HANDSHAKE_BYTES;

    // Confined to the reader thread.
    private byte[] ciphertext = EMPTY;
    private long handshakeBytesRead;
    private int handshakeSteps;
    private long certificateBytes = -1;

    SslEngineDriver(ClientSocket socket, SSLEngine engine, boolean essential) {
        this.socket = socket;
        this.engine = engine;
        this.memory = socket.memory().server();
        this.charge = new BufferCharge(socket.memory());
        this.essential = essential;
    }

    /** Returns the next plaintext, or null at end of stream. */
    byte @Nullable [] read() throws IOException {
        while (!engine.isInboundDone()) {
            heldBytes = established ? ciphertext.length : HANDSHAKE_BYTES;
            if (!receive()) break;
            heldBytes = 0;
            byte[] plaintext = decrypt();
            updateCharge();
            if (plaintext.length > 0) return plaintext;
        }
        return null;
    }

    /** Appends the next input to the ciphertext. Returns false at end of stream. */
    private boolean receive() throws IOException {
        byte[] bytes = socket.readFromChannel();
        if (bytes == null) return false;
        if (ciphertext.length == 0) {
            ciphertext = bytes;
        } else {
            ciphertext = Arrays.copyOf(ciphertext, ciphertext.length + bytes.length);
            System.arraycopy(bytes, 0, ciphertext, ciphertext.length - bytes.length, bytes.length);
        }
        if (!established) {
            handshakeBytesRead += bytes.length;
            awaitHandshakeMemory();
        }
        return true;
    }

    /** Decrypts all complete records, and advances the handshake. */
    private byte[] decrypt() throws IOException {
        ByteBuffer source = ByteBuffer.wrap(ciphertext);
        // Plaintext is never longer than its records.
        ByteBuffer target = ByteBuffer.allocate(ciphertext.length);
        while (hasRecord(source)) {
            SSLEngineResult result = unwrap(source, target);
            // BUFFER_OVERFLOW also means an incomplete record: the engine checks the target first.
            if (result.getStatus() != Status.OK) break;
            continueHandshake(result.getHandshakeStatus());
        }
        ciphertext = Arrays.copyOfRange(ciphertext, source.position(), source.limit());
        return Arrays.copyOf(target.array(), target.position());
    }

    /** Runs the steps of a handshake or key update that need no further input. */
    private void continueHandshake(HandshakeStatus initialStatus) throws IOException {
        HandshakeStatus status = initialStatus;
        while (status == HandshakeStatus.NEED_WRAP) {
            // Also throws the exception of a task that failed.
            SSLEngineResult result = sendRecord(ByteBuffer.wrap(EMPTY));
            if (result.getStatus() == Status.CLOSED) throw new SSLException("closed");
            status = result.getHandshakeStatus();
        }
        if (status == HandshakeStatus.FINISHED && !established) {
            established = true;
            // The engine requests a client certificate only if it verifies it.
            verifiedChain = peerChain();
            if (verifiedChain != null) socket.memory().markAuthenticated();
        }
    }

    /**
     * Returns false for a part of a handshake record, which is not worth a turn in the engine's
     * thread pool. The engine validates all other input.
     */
    private static boolean hasRecord(ByteBuffer source) {
        if (source.remaining() < RECORD_HEADER_BYTES) return false;
        int length = source.getChar(source.position() + 3);
        return source.get(source.position()) != HANDSHAKE_RECORD
                || length > MAX_FRAGMENT_BYTES
                || source.remaining() >= RECORD_HEADER_BYTES + length;
    }

    private SSLEngineResult unwrap(ByteBuffer source, ByteBuffer target) throws SSLException {
        if (established || ++handshakeSteps > MAX_PROTECTED_STEPS) {
            return engine.unwrap(source, target);
        }
        socket.memory().beginServerWork();
        try {
            return engine.unwrap(source, target);
        } finally {
            socket.memory().endServerWork();
        }
    }

    /** Lets handshakes queue up when memory is short. The engine's timeout bounds the wait. */
    private void awaitHandshakeMemory() throws IOException {
        long bytes = HANDSHAKE_BYTES + PARSED_SIZE_FACTOR * handshakeBytesRead;
        // Only the input of a new client is small enough to be held uncharged while it waits.
        boolean mayWait = ciphertext.length <= 4 << 10;
        if (!memory.await(() -> tryCharge(bytes), () -> !mayWait || !socket.isConnected())) {
            throw new IOException(ServerMemory.OVERLOAD_MESSAGE);
        }
    }

    private void updateCharge() throws IOException {
        if (!established) return;
        if (certificateBytes < 0) certificateBytes = intermediateCertificateBytes();
        if (!tryCharge(certificateBytes + ciphertext.length)) {
            memory.connections().recordRejection();
            throw new IOException(ServerMemory.OVERLOAD_MESSAGE);
        }
    }

    private boolean tryCharge(long bytes) {
        return essential ? charge.tryResize(bytes, Priority.ESSENTIAL) : charge.tryResize(bytes);
    }

    /** Returns the heap of the client's certificates after the first, which it may add at will. */
    private long intermediateCertificateBytes() throws SSLException {
        Certificate[] chain = Objects.requireNonNullElse(peerChain(), new Certificate[0]);
        long bytes = 0;
        try {
            for (int i = 1; i < chain.length; i++) bytes += chain[i].getEncoded().length;
        } catch (CertificateEncodingException e) {
            throw new SSLException(e);
        }
        return PARSED_SIZE_FACTOR * bytes;
    }

    void write(byte[] bytes, int offset, int length) throws IOException {
        ByteBuffer source = ByteBuffer.wrap(bytes, offset, length);
        while (source.hasRemaining()) {
            if (source.remaining() > MAX_FRAGMENT_BYTES && BATCH_PERMITS.tryAcquire()) {
                try {
                    sendBatch(source);
                } finally {
                    BATCH_PERMITS.release();
                }
            } else {
                requireOpen(sendRecord(source));
            }
        }
    }

    private static void requireOpen(SSLEngineResult result) throws SSLException {
        // A record that consumes nothing is a key update (RFC 8446 §4.6.3).
        if (result.getStatus() != Status.OK || result.bytesProduced() == 0) {
            throw new SSLException("the TLS session is not open");
        }
    }

    /** Encrypts as many records as fit in a batch, and writes them together. Needs a permit. */
    private void sendBatch(ByteBuffer source) throws IOException {
        ByteBuffer batch = BATCH_BUFFERS.poll();
        if (batch == null) batch = ByteBuffer.allocate(BATCH_BYTES);
        writeLock.lock();
        try {
            int packetBytes = engine.getSession().getPacketBufferSize();
            do {
                requireOpen(engine.wrap(source, batch));
            } while (source.hasRemaining() && batch.remaining() >= packetBytes);
            socket.writeToChannel(batch.array(), 0, batch.position());
        } finally {
            writeLock.unlock();
            BATCH_BUFFERS.offer(batch.clear());
        }
    }

    /** Encrypts and writes at most one record. */
    private SSLEngineResult sendRecord(ByteBuffer source) throws IOException {
        writeLock.lock();
        try {
            int packetBytes = engine.getSession().getPacketBufferSize();
            ByteBuffer buffer = RECORD_BUFFERS.poll();
            if (buffer == null || buffer.capacity() < packetBytes) {
                buffer = ByteBuffer.allocate(packetBytes);
            }
            SSLEngineResult result = engine.wrap(source, buffer.clear());
            if (result.getStatus() == Status.BUFFER_OVERFLOW) {
                throw new SSLException("a record is larger than the session permits");
            }
            byte[] record = Arrays.copyOf(buffer.array(), buffer.position());
            RECORD_BUFFERS.offer(buffer);
            socket.writeToChannel(record, 0, record.length);
            return result;
        } finally {
            writeLock.unlock();
        }
    }

    /** Sends close_notify, or the alert of a failed handshake, unless a write is in progress. */
    void sendCloseAlert() throws IOException {
        if (!writeLock.tryLock()) return;
        try {
            engine.closeOutbound();
            while (!engine.isOutboundDone()) {
                if (sendRecord(ByteBuffer.wrap(EMPTY)).bytesProduced() == 0) break;
            }
        } finally {
            writeLock.unlock();
        }
    }

    /** Also frees the native memory of the engine, which requires closing and draining it. */
    void releaseMemory() {
        charge.close();
        try {
            engine.closeOutbound();
            if (!engine.isOutboundDone()) {
                engine.wrap(
                        ByteBuffer.wrap(EMPTY),
                        ByteBuffer.allocate(engine.getSession().getPacketBufferSize()));
            }
            engine.closeInbound();
        } catch (SSLException e) {
            // The client sent no close_notify.
        }
    }

    /** Returns the memory that is held until the client completes a record or the handshake. */
    int heldBytes() {
        return heldBytes;
    }

    String applicationProtocol() {
        return Objects.requireNonNullElse(engine.getApplicationProtocol(), "");
    }

    Certificate @Nullable [] peerChain() {
        try {
            return engine.getSession().getPeerCertificates();
        } catch (SSLPeerUnverifiedException e) {
            return null;
        }
    }

    /** Like {@link #peerChain}, but does not call the engine. */
    Certificate @Nullable [] verifiedChain() {
        return verifiedChain;
    }

    Certificate @Nullable [] localChain() {
        return engine.getSession().getLocalCertificates();
    }
}
