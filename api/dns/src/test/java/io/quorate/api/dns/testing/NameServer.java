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

/** A name server for tests (RFC 1035, RFC 2782): services and IPv4 addresses, on a UDP port. */
public final class NameServer implements AutoCloseable {
    private static final int ADDRESS = 1;
    private static final int SRV = 33;
    private static final int INTERNET = 1;
    private static final int ANSWER_FLAGS = 0x8580;
    private static final int NO_SUCH_NAME = 3;
    private static final int TTL_SECONDS = 60;

    private final DatagramSocket socket;
    private final Map<String, List<Service>> services = new ConcurrentHashMap<>();
    private final Map<String, List<String>> addresses = new ConcurrentHashMap<>();
    private volatile boolean turning;
    private int answers;

    /** An SRV record. */
    public record Service(int priority, int weight, int port, String host) {}

    /** A server on a port that the system chose. */
    public NameServer(Map<String, List<Service>> services) throws IOException {
        this(0, services);
    }

    /**
     * A server on this port of the loopback address, 0 for any.
     *
     * @param services by their names, in lower case and without a dot at the end
     */
    public NameServer(int port, Map<String, List<Service>> services) throws IOException {
        this(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), services);
    }

    /** A server at any address of its machine. */
    public NameServer(InetSocketAddress address, Map<String, List<Service>> services)
            throws IOException {
        this.services.putAll(services);
        this.socket = new DatagramSocket(address);
        Thread.ofPlatform().daemon().name("name-server").start(this::serve);
    }

    /** From now on the service runs there. */
    public NameServer serve(String name, Service... places) {
        services.put(name, List.of(places));
        return this;
    }

    /** From now on the host has these addresses, in this order. */
    public NameServer host(String name, String... numbers) {
        addresses.put(name, List.of(numbers));
        return this;
    }

    /** From now on each answer begins with another record, as from servers that spread the load. */
    public NameServer turn() {
        turning = true;
        return this;
    }

    /** The port it is asked at. */
    public int port() {
        return socket.getLocalPort();
    }

    /** As the JDK wants it named. */
    public String url() {
        return "dns://127.0.0.1:" + port();
    }

    private void serve() {
        byte[] bytes = new byte[512];
        while (!socket.isClosed()) {
            DatagramPacket packet = new DatagramPacket(bytes, bytes.length);
            try {
                socket.receive(packet);
                byte[] answer = answer(ByteBuffer.wrap(bytes, 0, packet.getLength()));
                socket.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
            } catch (SocketException closed) {
                return;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private byte[] answer(ByteBuffer question) throws IOException {
        short id = question.getShort();
        question.position(12);
        StringBuilder labels = new StringBuilder();
        for (int length = question.get(); length > 0; length = question.get()) {
            byte[] label = new byte[length];
            question.get(label);
            labels.append(labels.isEmpty() ? "" : ".");
            labels.append(new String(label, StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT));
        }
        String name = labels.toString();
        int type = question.getShort();
        List<byte[]> records = records(name, type);
        boolean known = services.containsKey(name) || addresses.containsKey(name);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeShort(id);
        out.writeShort(ANSWER_FLAGS | (known ? 0 : NO_SUCH_NAME));
        for (int count : List.of(1, records.size(), 0, 0)) out.writeShort(count);
        writeName(out, name);
        out.writeShort(type);
        out.writeShort(INTERNET);
        for (byte[] record : records) {
            writeName(out, name);
            out.writeShort(type);
            out.writeShort(INTERNET);
            out.writeInt(TTL_SECONDS);
            out.writeShort(record.length);
            out.write(record);
        }
        return bytes.toByteArray();
    }

    private List<byte[]> records(String name, int type) throws IOException {
        List<byte[]> records = new ArrayList<>();
        if (type == ADDRESS) {
            for (String number : addresses.getOrDefault(name, List.of())) {
                records.add(InetAddress.getByName(number).getAddress());
            }
        } else if (type == SRV) {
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
        if (turning) Collections.rotate(records, answers++);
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
