package io.quorate.engine.v2store;

import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class V2StoreLoaderTest {
    @Test
    void rejectsNodeBelowFile() {
        var loader = new V2StoreLoader();
        loader.add("/1/a", new V2Node.File("", 0, 1, 1));
        assertThrows(
                IllegalArgumentException.class,
                () -> loader.add("/1/a/b", new V2Node.File("", 0, 2, 2)));
    }

    @Test
    void rejectsFileAboveNode() {
        var loader = new V2StoreLoader();
        loader.add("/1/a/b", new V2Node.File("", 0, 2, 2));
        assertThrows(
                IllegalArgumentException.class,
                () -> loader.add("/1/a", new V2Node.File("", 0, 1, 1)));
    }
}
