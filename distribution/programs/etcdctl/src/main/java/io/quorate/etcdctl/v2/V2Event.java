package io.quorate.etcdctl.v2;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.Latin1Strings;
import io.quorate.etcdctl.v2.HttpExchange.V2Response;
import io.quorate.etcdctl.v2.V2Exception.Stage;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A response of {@code /v2/keys}: an action and the affected node. All strings are byte strings.
 *
 * @param previousNode the node's previous state, if it existed and was changed
 * @param index the {@code X-Etcd-Index} header, or "0" if it is missing
 */
record V2Event(String action, Node node, Optional<Node> previousNode, String index) {
    private static final int OK = 200;
    private static final int CREATED = 201;

    /**
     * A key or a directory.
     *
     * @param expiration the expiration time as the server formats it, or empty
     * @param ttl the TTL in seconds, or 0 if there is none
     */
    record Node(
            String key,
            boolean directory,
            String value,
            List<Node> nodes,
            long createdIndex,
            long modifiedIndex,
            String expiration,
            long ttl) {}

    /**
     * Parses a response.
     *
     * @throws V2Exception if the server returned an error or the body is not the expected JSON
     */
    static V2Event fromResponse(V2Response response) throws V2Exception {
        if (response.status() != OK && response.status() != CREATED) {
            String error = V2Client.parseBody(response, V2Event::readError);
            throw new V2Exception(Stage.RECEIVED, Latin1Strings.encodeUtf8(error));
        }
        String index = response.headers().getOrDefault("x-etcd-index", "0");
        return V2Client.parseBody(response, json -> readEvent(json, index));
    }

    private static String readError(JsonReader json) {
        String code = "0";
        String message = "";
        String cause = "";
        String index = "0";
        for (boolean hasNext = json.beginObject(); hasNext; hasNext = json.moreFields()) {
            switch (json.name()) {
                case "errorCode" -> code = json.literal();
                case "message" -> message = json.string();
                case "cause" -> cause = json.string();
                case "index" -> index = json.literal();
                default -> json.skip();
            }
        }
        return code + ": " + message + " (" + cause + ") [" + index + "]";
    }

    private static V2Event readEvent(JsonReader json, String index) {
        String action = "";
        Optional<Node> node = Optional.empty();
        Optional<Node> previousNode = Optional.empty();
        for (boolean hasNext = json.beginObject(); hasNext; hasNext = json.moreFields()) {
            switch (json.name()) {
                case "action" -> action = json.string();
                case "node" -> node = Optional.of(readNode(json));
                case "prevNode" -> previousNode = Optional.of(readNode(json));
                default -> json.skip();
            }
        }
        return new V2Event(
                action,
                node.orElseThrow(() -> new IllegalArgumentException("the event has no node")),
                previousNode,
                index);
    }

    private static Node readNode(JsonReader json) {
        String key = "";
        boolean directory = false;
        String value = "";
        List<Node> nodes = new ArrayList<>();
        long createdIndex = 0;
        long modifiedIndex = 0;
        String expiration = "";
        long ttl = 0;
        for (boolean hasNext = json.beginObject(); hasNext; hasNext = json.moreFields()) {
            switch (json.name()) {
                case "key" -> key = Latin1Strings.encodeUtf8(json.string());
                case "dir" -> directory = json.literal().equals("true");
                case "value" -> value = Latin1Strings.encodeUtf8(json.string());
                case "createdIndex" -> createdIndex = Long.parseLong(json.literal());
                case "modifiedIndex" -> modifiedIndex = Long.parseLong(json.literal());
                case "expiration" -> expiration = json.string();
                case "ttl" -> ttl = Long.parseLong(json.literal());
                case "nodes" -> {
                    for (boolean hasNextNode = json.beginArray();
                            hasNextNode;
                            hasNextNode = json.moreElements()) {
                        nodes.add(readNode(json));
                    }
                }
                default -> json.skip();
            }
        }
        return new Node(key, directory, value, nodes, createdIndex, modifiedIndex, expiration, ttl);
    }

    boolean isDeletion() {
        return action.equals("delete");
    }

    /** Returns the event as etcd's tool prints it: the same field order, without child nodes. */
    String toJson() {
        JsonWriter json = JsonWriter.goCompatible().beginObject().name("action").value(action);
        writeNode(json.name("node"), node);
        json.name("prevNode");
        previousNode.ifPresentOrElse(
                previousState -> writeNode(json, previousState), json::nullValue);
        return Latin1Strings.encodeUtf8(json.endObject().toString());
    }

    private static void writeNode(JsonWriter json, Node node) {
        json.beginObject().name("key").value(Latin1Strings.decodeUtf8(node.key()));
        if (node.directory()) json.name("dir").value(true);
        json.name("value").value(Latin1Strings.decodeUtf8(node.value())).name("nodes");
        if (node.nodes().isEmpty()) {
            json.nullValue();
        } else {
            json.beginArray();
            node.nodes().forEach(child -> writeNode(json, child));
            json.endArray();
        }
        json.name("createdIndex").value(node.createdIndex());
        json.name("modifiedIndex").value(node.modifiedIndex());
        if (!node.expiration().isEmpty()) json.name("expiration").value(node.expiration());
        if (node.ttl() != 0) json.name("ttl").value(node.ttl());
        json.endObject();
    }
}
