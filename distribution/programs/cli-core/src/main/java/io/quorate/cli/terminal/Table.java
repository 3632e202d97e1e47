package io.quorate.cli.terminal;

import io.quorate.api.common.Latin1Strings;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A bordered text table in etcdctl's style, with centered upper-case headings and right-aligned
 * values.
 */
public final class Table {
    private final List<String> headings;
    private final List<List<String>> rows;

    /**
     * Creates a table of byte strings.
     *
     * @param rows the rows, each with one cell per heading
     */
    public Table(List<String> headings, List<List<String>> rows) {
        this.headings =
                headings.stream()
                        .map(heading -> heading.toUpperCase(Locale.ROOT).replace('_', ' '))
                        .toList();
        this.rows = rows;
    }

    /** Returns the table as a byte string that ends with a newline. */
    public String render() {
        return render("─", "│", "┌┬┐", "├┼┤", "└┴┘");
    }

    /** Like {@link #render()}, but with the ASCII borders of etcd 3.5. */
    public String renderAscii() {
        return render("-", "|", "+++", "+++", "+++");
    }

    /** Takes the left, inner and right junction of each border as one string. */
    private String render(String dash, String bar, String top, String middle, String bottom) {
        int[] widths = columnWidths();
        StringBuilder out = new StringBuilder();
        appendBorder(out, widths, dash, top);
        List<String> centeredHeadings = new ArrayList<>();
        for (int i = 0; i < widths.length; i++) {
            centeredHeadings.add(center(headings.get(i), widths[i]));
        }
        appendRow(out, centeredHeadings, bar);
        if (!rows.isEmpty()) appendBorder(out, widths, dash, middle);
        for (List<String> row : rows) {
            List<String> cells = new ArrayList<>();
            for (int i = 0; i < widths.length; i++) {
                cells.add(
                        " ".repeat(widths[i] - Latin1Strings.countCharacters(row.get(i)))
                                + row.get(i));
            }
            appendRow(out, cells, bar);
        }
        appendBorder(out, widths, dash, bottom);
        return out.toString();
    }

    private int[] columnWidths() {
        int[] widths = new int[headings.size()];
        for (int i = 0; i < widths.length; i++) {
            widths[i] = headings.get(i).length();
            for (List<String> row : rows) {
                widths[i] = Math.max(widths[i], Latin1Strings.countCharacters(row.get(i)));
            }
        }
        return widths;
    }

    private static String center(String text, int width) {
        int leftPadding = (width - text.length()) / 2;
        return " ".repeat(leftPadding) + text + " ".repeat(width - text.length() - leftPadding);
    }

    private static void appendBorder(
            StringBuilder out, int[] widths, String dash, String junctions) {
        List<String> segments = new ArrayList<>();
        for (int width : widths) segments.add(dash.repeat(width + 2));
        String inner = String.join(junctions.substring(1, 2), segments);
        out.append(Latin1Strings.encodeUtf8(junctions.charAt(0) + inner + junctions.charAt(2)))
                .append('\n');
    }

    private static void appendRow(StringBuilder out, List<String> cells, String separator) {
        String bar = Latin1Strings.encodeUtf8(separator);
        out.append(bar);
        for (String cell : cells) out.append(' ').append(cell).append(' ').append(bar);
        out.append('\n');
    }
}
