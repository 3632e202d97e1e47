package io.quorate.api.metrics;

import io.quorate.api.metrics.MetricRegistry.Family;
import io.quorate.api.metrics.MetricRegistry.Labels;
import io.quorate.api.metrics.MetricRegistry.Series;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Writes the Prometheus text format 0.0.4. Numbers are formatted as in Go. */
final class PrometheusText {
    private PrometheusText() {}

    static void write(Family family, Appendable out) throws IOException {
        out.append("# HELP ").append(family.name()).append(' ');
        out.append(family.help().replace("\\", "\\\\").replace("\n", "\\n")).append('\n');
        out.append("# TYPE ").append(family.name()).append(' ');
        out.append(family.type().name().toLowerCase(Locale.ROOT)).append('\n');
        for (Map.Entry<Labels, Series> entry : family.seriesByLabels().entrySet()) {
            List<String> labels = entry.getKey().pairs();
            switch (entry.getValue()) {
                case Series.OfCounter(Counter counter) ->
                        writeSample(out, family.name(), labels, null, counter.value());
                case Series.OfGauge(Gauge gauge) ->
                        writeSample(out, family.name(), labels, null, gauge.value());
                case Series.Supplied(var value) ->
                        writeSample(out, family.name(), labels, null, value.getAsDouble());
                case Series.OfHistogram(Histogram histogram) ->
                        writeHistogram(out, family.name(), labels, histogram);
            }
        }
    }

    private static void writeHistogram(
            Appendable out, String name, List<String> labels, Histogram histogram)
            throws IOException {
        double[] bounds = histogram.bounds();
        long cumulativeCount = 0;
        for (int i = 0; i <= bounds.length; i++) {
            cumulativeCount += histogram.bucketCount(i);
            double bound = i < bounds.length ? bounds[i] : Double.POSITIVE_INFINITY;
            writeSample(out, name + "_bucket", labels, formatNumber(bound), cumulativeCount);
        }
        writeSample(out, name + "_sum", labels, null, histogram.sum());
        writeSample(out, name + "_count", labels, null, cumulativeCount);
    }

    private static void writeSample(
            Appendable out,
            String name,
            List<String> labels,
            @Nullable String bucketBound,
            double value)
            throws IOException {
        out.append(name);
        if (!labels.isEmpty() || bucketBound != null) {
            out.append('{');
            for (int i = 0; i < labels.size(); i += 2) {
                writeLabel(out, i > 0, labels.get(i), labels.get(i + 1));
            }
            if (bucketBound != null) {
                writeLabel(out, !labels.isEmpty(), "le", bucketBound);
            }
            out.append('}');
        }
        out.append(' ').append(formatNumber(value)).append('\n');
    }

    private static void writeLabel(Appendable out, boolean needsComma, String name, String value)
            throws IOException {
        out.append(needsComma ? "," : "").append(name).append("=\"");
        out.append(value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n"));
        out.append('"');
    }

    /** Returns the shortest decimal that round-trips, in the notation of Go's {@code %g}. */
    static String formatNumber(double value) {
        if (Double.isNaN(value)) {
            return "NaN";
        }
        if (Double.isInfinite(value)) {
            return value > 0 ? "+Inf" : "-Inf";
        }
        if (value == 0) {
            return "0";
        }
        BigDecimal decimal = new BigDecimal(Double.toString(value)).stripTrailingZeros();
        int exponent = decimal.precision() - decimal.scale() - 1;
        if (exponent >= -4 && exponent < 6) {
            return decimal.toPlainString();
        }
        String digits = decimal.unscaledValue().abs().toString();
        String fraction = digits.length() > 1 ? "." + digits.substring(1) : "";
        String sign = exponent < 0 ? "-" : "+";
        int absoluteExponent = Math.abs(exponent);
        return (value < 0 ? "-" : "")
                + digits.charAt(0)
                + fraction
                + "e"
                + sign
                + (absoluteExponent < 10 ? "0" : "")
                + absoluteExponent;
    }
}
