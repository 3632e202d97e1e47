import org.jspecify.annotations.NullMarked;

/** An admission plugin that enforces JSON Schemas and size limits per key prefix. */
@NullMarked
module io.quorate.plugin.schema {
    requires static org.jspecify;
    requires com.networknt.schema;
    requires io.quorate.spi.extension;
    requires tools.jackson.databind;

    provides io.quorate.spi.admission.AdmissionProvider with
            io.quorate.plugin.schema.SchemaAdmissionProvider;
}
