package io.quorate.api.proto;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;

import io.quorate.api.proto.memory.ParsedSize;

import org.junit.jupiter.api.Test;

import java.util.List;

final class ExportsTest {
    /** Otherwise methods such as {@code toString} and {@code getAllFields} would throw. */
    @Test
    void protobufCanReflectOnEveryGeneratedPackage() {
        Module module = PutRequest.class.getModule();
        assertTrue(module.isNamed(), "this test needs the module path");
        List<String> inaccessible =
                module.getPackages().stream()
                        .filter(name -> !name.equals(ParsedSize.class.getPackageName()))
                        .filter(name -> !module.isExported(name, Message.class.getModule()))
                        .toList();
        assertEquals(List.of(), inaccessible);
    }
}
