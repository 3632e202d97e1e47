package io.quorate.api.dns.testing;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A UDP name server for tests that serves SRV and A records (RFC 1035, RFC 2782). */
public final class FakeNameServer implements AutoCloseable {
    private static final int TYPE_A = 1;
    private static final int TYPE_NS = 2;
    private static final int TYPE_SRV = 33;
    private static final int CLASS_IN = 1;
    private static final int RESPONSE_FLAGS = 0x8100;
    private static final int AUTHORITATIVE = 0x0400;
    private static final int RECURSION_AVAILABLE = 0x0080;
    private static final int TRUNCATED = 0x0200;
    private static final int NXDOMAIN = 3;
    private static final int TTL_SECONDS = 60;

    private final DatagramSocket socket;
    private final Map<String, List<Service>> services = new ConcurrentHashMap<>();
    private final Map<String, List<String>> addresses = new ConcurrentHashMap<>();
    private final Map<String, Integer> errors = new ConcurrentHashMap<>();
    private volatile int roleFlags = AUTHORITATIVE | RECURSION_AVAILABLE;
    private volatile boolean truncating;
    private volatile boolean rotating;
    private int responseCount;

    /** An SRV record. */
    public record Service(int priority, int weight, int port, String host) {}

    /** Starts a server on an ephemeral loopback port. */
    public FakeNameServer(Map<String, List<Service>> services) throws IOException {
        this(0, services);
    }

    /**
     * Starts a server on the given loopback port, or on an ephemeral one for 0.
     *
     * @param services the SRV records by name, in lower case and without a trailing dot
     */
    public FakeNameServer(int port, Map<String, List<Service>> services) throws IOException {
        this(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), services);
    }

    /** Starts a server on the given local address. */
    public FakeNameServer(InetSocketAddress address, Map<String, List<Service>> services)
            throws IOException {
        this.services.putAll(services);
        this.socket = new DatagramSocket(address);
        Thread.ofPlatform().daemon().name("name-server").start(this::serve);
    }

    /** Sets the SRV records of a name. */
    public FakeNameServer serve(String name, Service... targets) {
        services.put(name, List.of(targets));
        return this;
    }

    /** Sets the A records of a host, in the given order. */
    public FakeNameServer addHost(String name, String... ipAddresses) {
        addresses.put(name, List.of(ipAddresses));
        return this;
    }

    /** Rotates the records in each subsequent response, like round-robin DNS. */
    public FakeNameServer rotateRecords() {
        rotating = true;
        return this;
    }

    /** Answers the queries for a name with an error code (RFC 1035, section 4.1.1). */
    public FakeNameServer fail(String name, int code) {
        errors.put(name, code);
        return this;
    }

    /** Sets the flags AA and RA of each subsequent response. */
    public FakeNameServer actAs(boolean authoritative, boolean recursive) {
        roleFlags = (authoritative ? AUTHORITATIVE : 0) | (recursive ? RECURSION_AVAILABLE : 0);
        return this;
    }

    /** Truncates each subsequent response after its first record. */
    public FakeNameServer truncateResponses() {
        truncating = true;
        return this;
    }

    /** Returns the bound port. */
    public int port() {
        return socket.getLocalPort();
    }

    /** Returns the server's URL for the setting {@code name-server}. */
    public String url() {
        return "dns://127.0.0.1:" + port();
    }

    private void serve() {
        byte[] bytes = new byte[512];
        while (!socket.isClosed()) {
            DatagramPacket packet = new DatagramPacket(bytes, bytes.length);
            try {
                socket.receive(packet);
                byte[] response = buildResponse(ByteBuffer.wrap(bytes, 0, packet.getLength()));
                socket.send(
                        new DatagramPacket(response, response.length, packet.getSocketAddress()));
            } catch (SocketException closed) {
                return;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private byte[] buildResponse(ByteBuffer query) throws IOException {
        short id = query.getShort();
        query.position(12);
        StringBuilder labels = new StringBuilder();
        for (int length = query.get(); length > 0; length = query.get()) {
            byte[] label = new byte[length];
            query.get(label);
            labels.append(labels.isEmpty() ? "" : ".");
            labels.append(new String(label, StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT));
        }
        String name = labels.toString();
        int type = query.getShort();
        List<byte[]> records = encodeRecords(name, type);
        boolean nameExists = services.containsKey(name) || addresses.containsKey(name);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeShort(id);
        boolean truncated = truncating && records.size() > 1;
        if (truncated) records = records.subList(0, 1);
        int code = errors.getOrDefault(name, nameExists ? 0 : NXDOMAIN);
        out.writeShort(RESPONSE_FLAGS | roleFlags | (truncated ? TRUNCATED : 0) | code);
        for (int count : List.of(1, records.size(), 1, 0)) out.writeShort(count);
        writeName(out, name);
        out.writeShort(type);
        out.writeShort(CLASS_IN);
        for (byte[] record : records) {
            writeName(out, name);
            out.writeShort(type);
            out.writeShort(CLASS_IN);
            out.writeInt(TTL_SECONDS);
            out.writeShort(record.length);
            out.write(record);
        }
        // Like most real responses, it has an authority section: an NS record with the root as its
        // host.
        writeName(out, name);
        out.writeShort(TYPE_NS);
        out.writeShort(CLASS_IN);
        out.writeInt(TTL_SECONDS);
        out.writeShort(1);
        out.writeByte(0);
        return bytes.toByteArray();
    }

    private List<byte[]> encodeRecords(String name, int type) throws IOException {
        List<byte[]> records = new ArrayList<>();
        if (type == TYPE_A) {
            for (String ipAddress : addresses.getOrDefault(name, List.of())) {
                records.add(InetAddress.getByName(ipAddress).getAddress());
            }
        } else if (type == TYPE_SRV) {
            for (Service service : services.getOrDefault(name, List.of())) {
                ByteArrayOutputStream data = new ByteArrayOutputStream();
                DataOutputStream fields = new DataOutputStream(data);
                fields.writeShort(service.priority);
                fields.writeShort(service.weight);
                fields.writeShort(service.port);
                writeName(fields, service.host);
                records.add(data.toByteArray());
            }
        }
        if (rotating) Collections.rotate(records, responseCount++);
        return records;
    }

    private static void writeName(DataOutputStream out, String name) throws IOException {
        for (String label : name.split("\\.")) {
            out.writeByte(label.length());
            out.writeBytes(label);
        }
        out.writeByte(0);
    }

    @Override
    public void close() {
        socket.close();
    }
}
