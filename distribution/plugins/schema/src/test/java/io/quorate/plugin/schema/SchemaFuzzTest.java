package io.quorate.plugin.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.admission.AdmissionRequest;
import io.quorate.spi.admission.Write;

import java.util.List;

/** Fuzzes the values that clients send. Every value must get a verdict. */
class SchemaFuzzTest {
    private final Rules rules =
            Rules.parse(SchemaContractTest.RULES.getBytes(UTF_8), new JsonValidator(1000));

    @FuzzTarget(maxLength = 512, saveGeneratedInputs = false)
    void value(byte[] input) throws InterruptedException {
        rules.review(AdmissionRequest.of(Write.put("/a/1".getBytes(UTF_8), input, false)));
    }

    static List<String> valueSeeds() {
        return List.of("{\"a\":\"xx\",\"n\":1.5e3,\"b\":{\"u\":[1,null,{}]}}");
    }
}
