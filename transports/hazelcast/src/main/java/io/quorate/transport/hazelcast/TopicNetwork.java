package io.quorate.transport.hazelcast;

import static java.lang.System.Logger.Level.WARNING;

import com.hazelcast.cluster.Member;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.cluster.MembershipListener;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.topic.ITopic;
import com.hazelcast.topic.Message;

import io.quorate.api.common.IpLiteral;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Emulates connections over Hazelcast topics. A member subscribes to one topic per address, on
 * which connections are opened, and to one private topic for all further frames. Topics do not
 * buffer: a message without a subscriber is lost. Messages from one publisher arrive in order.
 */
final class TopicNetwork implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.hazelcast");

    private volatile HazelcastInstance hazelcast;
    private final Runnable onClose;
    private final String privateTopic = "quorate/" + UUID.randomUUID();
    private final Map<Long, TopicSocket> sockets = new ConcurrentHashMap<>();
    private final Map<ITopic<byte[]>, UUID> subscriptions = new ConcurrentHashMap<>();
    private final Map<String, Consumer<Message<byte[]>>> listeners = new ConcurrentHashMap<>();
    private volatile UUID membershipListenerId;
    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * Subscribes to the private topic.
     *
     * @param onClose called when the network is closed
     */
    TopicNetwork(HazelcastInstance hazelcast, Runnable onClose) {
        this.hazelcast = hazelcast;
        this.onClose = onClose;
        this.membershipListenerId =
                hazelcast.getCluster().addMembershipListener(new MemberRemovalListener());
        subscribe(privateTopic, message -> handleMessage(message, socket -> {}));
    }

    /** Returns the canonical form of an address, which both sides use in the topic name. */
    static String canonicalAddress(String host, int port) {
        String name = host.toLowerCase(Locale.ROOT);
        if (name.equals("localhost")) name = "127.0.0.1";
        name =
                IpLiteral.parse(IpLiteral.withoutZone(name))
                        .map(InetAddress::getHostAddress)
                        .orElse(name);
        return name + ":" + port;
    }

    /** Starts accepting connections to these addresses. */
    void listen(Collection<String> addresses, Consumer<Socket> acceptor) {
        for (String address : addresses) {
            subscribe("quorate/" + address, message -> handleMessage(message, acceptor));
        }
    }

    private void subscribe(String name, Consumer<Message<byte[]>> listener) {
        listeners.put(name, listener);
        ITopic<byte[]> topic = hazelcast.getTopic(name);
        subscriptions.put(topic, topic.addMessageListener(listener::accept));
    }

    /** Continues on another instance, after the previous one has shut down. Closes all sockets. */
    void moveTo(HazelcastInstance replacement) {
        hazelcast = replacement;
        List.copyOf(sockets.values()).forEach(TopicSocket::close);
        subscriptions.clear();
        membershipListenerId =
                replacement.getCluster().addMembershipListener(new MemberRemovalListener());
        Map.copyOf(listeners).forEach(this::subscribe);
    }

    /** Sends an OPEN frame and returns the connection ID. The reply is delivered to the socket. */
    long openConnection(TopicSocket socket, String address) throws IOException {
        long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
        sockets.put(id, socket);
        publish("quorate/" + address, Frame.textFrame(-id, Frame.Kind.OPEN, privateTopic));
        return id;
    }

    void unregister(long id) {
        sockets.remove(id);
    }

    /**
     * Publishes a frame.
     *
     * @throws IOException if Hazelcast has shut down
     */
    void publish(String topic, byte[] frame) throws IOException {
        try {
            hazelcast.<byte[]>getTopic(topic).publish(frame);
        } catch (RuntimeException e) {
            throw new IOException("cannot publish to Hazelcast: " + e.getMessage(), e);
        }
    }

    /** Runs on a Hazelcast event thread and must not block. */
    private void handleMessage(Message<byte[]> message, Consumer<Socket> acceptor) {
        try {
            Frame frame = Frame.parse(message.getMessageObject());
            TopicSocket socket = sockets.get(frame.to());
            if (frame.kind() == Frame.Kind.OPEN) {
                acceptConnection(frame, message.getPublishingMember(), acceptor);
            } else if (socket != null) {
                socket.handleFrame(frame, message.getPublishingMember());
            } else if (frame.kind() == Frame.Kind.OPENED) {
                // The connect attempt has been abandoned.
                publish(frame.text(), Frame.closedFrame(-frame.to()));
            }
        } catch (IOException e) {
            LOG.log(WARNING, "ignored a frame from " + message.getPublishingMember() + ": " + e);
        }
    }

    private void acceptConnection(Frame frame, Member from, Consumer<Socket> acceptor)
            throws IOException {
        String replyTopic = frame.text();
        TopicSocket socket = new TopicSocket(this, frame.to(), replyTopic, from);
        sockets.put(frame.to(), socket);
        publish(replyTopic, Frame.textFrame(-frame.to(), Frame.Kind.OPENED, privateTopic));
        acceptor.accept(socket);
    }

    /** Closes the connections first, and then the subscriptions. */
    @Override
    public void close() {
        if (closed.getAndSet(true)) return;
        List<TopicSocket> openSockets = new ArrayList<>(sockets.values());
        openSockets.forEach(TopicSocket::close);
        try {
            subscriptions.forEach(ITopic::removeMessageListener);
            hazelcast.getCluster().removeMembershipListener(membershipListenerId);
        } catch (RuntimeException e) {
            LOG.log(WARNING, "Hazelcast shut down before the transport: " + e.getMessage());
        }
        onClose.run();
    }

    /** Breaks the connections to members that have left the Hazelcast cluster. */
    private final class MemberRemovalListener implements MembershipListener {
        @Override
        public void memberAdded(MembershipEvent event) {}

        @Override
        public void memberRemoved(MembershipEvent event) {
            UUID removedMember = event.getMember().getUuid();
            sockets.values().forEach(socket -> socket.onMemberLeft(removedMember));
        }
    }
}
