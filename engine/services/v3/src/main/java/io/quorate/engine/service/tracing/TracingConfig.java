package io.quorate.engine.service.tracing;

/**
 * The settings of distributed tracing. Immutable.
 *
 * @param address the host and port of an OTLP collector
 * @param serviceName the resource attribute {@code service.name}
 * @param instanceId the resource attribute {@code service.instance.id}; empty to omit it
 * @param samplesPerMillion how many requests without a parent span are traced; 0 to 1,000,000
 */
public record TracingConfig(
        String address, String serviceName, String instanceId, long samplesPerMillion) {
    /** The rate at which every request is traced. */
    public static final long MAX_SAMPLES_PER_MILLION = 1_000_000;

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if the rate is out of range
     */
    public TracingConfig {
        if (samplesPerMillion < 0 || samplesPerMillion > MAX_SAMPLES_PER_MILLION) {
            throw new IllegalArgumentException(
                    "--distributed-tracing-sampling-rate is %d; set it to the number of traces per million requests, from 0 to 1000000"
                            .formatted(samplesPerMillion));
        }
    }
}
