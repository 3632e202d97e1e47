package io.quorate.spi.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

class InitialClusterTest {
    @Test
    void parsesMemberWithMultipleUrls() {
        InitialCluster cluster =
                InitialCluster.parse("b=http://b:1,a=http://a:2,,a=http://a:1", "t");
        assertEquals(
                Map.of("a", List.of("http://a:1", "http://a:2"), "b", List.of("http://b:1")),
                cluster.peerUrls());
        assertEquals("t", cluster.token());
        assertEquals("a=http://a:1,a=http://a:2,b=http://b:1", cluster.toString());
    }

    @Test
    void equalityIgnoresOrderAndDuplicates() {
        assertEquals(
                InitialCluster.parse("b=http://b:1,a=http://a:1", "t"),
                InitialCluster.parse("a=http://a:1,b=http://b:1,b=http://b:1", "t"));
    }

    @Test
    void nameWithoutUrlMapsToEmptyString() {
        assertEquals(Map.of("a", List.of("")), InitialCluster.parse("a", "t").peerUrls());
        assertEquals(Map.of(), InitialCluster.parse("", "t").peerUrls());
    }
}
