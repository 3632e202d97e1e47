package io.quorate.plugin.schema;

import io.quorate.spi.admission.AdmissionProvider;
import io.quorate.spi.admission.Write;
import io.quorate.spi.admission.tck.AdmissionContract;

import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

class SchemaContractTest extends AdmissionContract {
    static final String RULES =
            """
            {"rules": [{"prefix": "/a/", "schema": {
              "type": "object",
              "properties": {"a": {"pattern": "^x+$"}, "n": {"multipleOf": 0.5}, "u": {"uniqueItems": true}},
              "additionalProperties": {"$ref": "#"}
            }}]}
            """;

    @TempDir Path directory;

    @Override
    protected AdmissionProvider provider() {
        return new SchemaAdmissionProvider();
    }

    @Override
    protected Map<String, String> settings() throws IOException {
        return Map.of(
                "rules-file", Files.writeString(directory.resolve("rules"), RULES).toString());
    }

    @Override
    protected Write acceptableWrite() {
        return Write.put("/a/1", "{\"a\":\"x\"}");
    }

    @Override
    protected Write unacceptableWrite() {
        return Write.put("/a/2", "[]");
    }
}
