package io.quorate.benchmarks.report;

import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** Draws the median and the range of each ratio on a logarithmic axis, as SVG. */
final class RatioChart {
    private static final int WIDTH = 800;
    private static final int LINE_HEIGHT = 20;
    private static final int AXIS_START = 290;
    private static final int PIXELS_PER_DOUBLING = 60;
    private static final double MIN_RATIO = 1.0 / 32;
    private static final double MAX_RATIO = 8;

    private final StringBuilder out = new StringBuilder();

    private RatioChart() {}

    static String svg(List<Report.PairedRow> rows) {
        return new RatioChart().draw(rows);
    }

    private String draw(List<Report.PairedRow> rows) {
        long scenarios = rows.stream().map(Report.PairedRow::load).distinct().count();
        long height = (rows.size() + scenarios + 3) * LINE_HEIGHT;
        add(
                "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' font-family='sans-serif' font-size='13'>",
                WIDTH, height);
        add("<rect width='100%%' height='100%%' fill='white'/>");
        add("<text x='%.0f' y='16' text-anchor='end'>← Quorate is better</text>", x(1) - 10);
        add("<text x='%.0f' y='16'>etcd is better →</text>", x(1) + 10);
        for (double ratio = MIN_RATIO; ratio <= MAX_RATIO; ratio *= 2) {
            String label =
                    ratio < 1 ? "1/" + Math.round(1 / ratio) : String.valueOf(Math.round(ratio));
            add("<text x='%.0f' y='36' text-anchor='middle'>%s</text>", x(ratio), label);
            add(
                    "<path d='M%.0f 42V%d' stroke='%s'/>",
                    x(ratio), height - 8, ratio == 1 ? "#444" : "#ddd");
        }
        int y = 2 * LINE_HEIGHT;
        String scenario = "";
        for (Report.PairedRow row : rows) {
            if (!row.load().equals(scenario)) {
                scenario = row.load();
                y += LINE_HEIGHT;
                add("<text x='8' y='%d' dy='4' font-weight='bold'>%s</text>", y, scenario);
            }
            y += LINE_HEIGHT;
            drawRow(row, y);
        }
        add("</svg>");
        return out.toString();
    }

    private void drawRow(Report.PairedRow row, int y) {
        double median = Report.median(row.ratios());
        String color = median > 1 ? "#c2410c" : "#1d4ed8";
        add("<text x='20' y='%d' dy='4'>%s</text>", y, row.operation());
        add(
                "<path d='M%.1f %dH%.1f' stroke='%s' stroke-width='2'/>",
                x(Collections.min(row.ratios())), y, x(Collections.max(row.ratios())), color);
        add("<circle cx='%.1f' cy='%d' r='4' fill='%s'/>", x(median), y, color);
    }

    /** Returns the position of a ratio; one beyond the axis is drawn at its end. */
    private static double x(double ratio) {
        double doublings =
                Math.log(Math.clamp(ratio, MIN_RATIO, MAX_RATIO) / MIN_RATIO) / Math.log(2);
        return AXIS_START + doublings * PIXELS_PER_DOUBLING;
    }

    private void add(String format, Object... arguments) {
        out.append(String.format(Locale.ROOT, format, arguments)).append('\n');
    }
}
