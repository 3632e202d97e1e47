package io.quorate.e2e.framework;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A script of etcdctl commands, read from {@code sessions/NAME.session}.
 *
 * <pre>{@code
 * @formats simple json      the -w formats to run the session with
 * @clients 3.4 3.7          the etcdctl versions to run it with; "quorate" for only ours
 * @needs leases             leases 1234 and 5678 exist at the start
 * @needs fresh              the servers are newly started
 * # covers: CT-20 CT-21     the requirements covered; see .build/features.tsv
 * # a comment
 * $ put a 'one two'         a command; {rev} and {rev-3} refer to the current revision
 * $ txn
 * < value("a") = "one two"  one line of the command's standard input
 * <
 * }</pre>
 *
 * Arguments are split as in a shell. Single-quoted text is literal; elsewhere, {@code \xHH}, {@code \n}, {@code \"} and {@code \\} are escape sequences.
 */
public record SessionScript(
        String name,
        List<String> formats,
        List<String> clientVersions,
        List<String> preconditions,
        List<Command> commands) {

    /**
     * One etcdctl command.
     *
     * @param line its line number in the file
     */
    public record Command(int line, String text, String stdin) {

        /** Returns the arguments, with the revision placeholders replaced. */
        public List<String> args(long revision) {
            return splitArguments(withRevision(text, revision));
        }
    }

    public static SessionScript read(String name) {
        try (InputStream file =
                SessionScript.class.getResourceAsStream("/sessions/" + name + ".session")) {
            if (file == null) throw new IllegalArgumentException("unknown session " + name);
            return parse(name, new String(file.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static SessionScript parse(String name, String text) {
        List<String> formats = List.of("simple");
        List<String> clientVersions = List.of("3.4", "3.7");
        List<String> preconditions = List.of();
        List<Command> commands = new ArrayList<>();
        int lineNumber = 0;
        for (String line : text.lines().toList()) {
            lineNumber++;
            if (line.startsWith("@formats ")) formats = splitArguments(line.substring(9));
            else if (line.startsWith("@clients ")) {
                clientVersions = splitArguments(line.substring(9));
            } else if (line.startsWith("@needs ")) {
                preconditions = splitArguments(line.substring(7));
            } else if (line.startsWith("$ ")) {
                commands.add(new Command(lineNumber, line.substring(2), ""));
            } else if (line.startsWith("<")) {
                commands.add(withInputLine(commands.removeLast(), line));
            } else if (!line.isBlank() && !line.startsWith("#")) {
                throw new IllegalArgumentException(name + ":" + lineNumber + ": " + line);
            }
        }
        return new SessionScript(name, formats, clientVersions, preconditions, commands);
    }

    private static Command withInputLine(Command command, String line) {
        String input = line.startsWith("< ") ? line.substring(2) : line.substring(1);
        return new Command(command.line, command.text, command.stdin + input + "\n");
    }

    private static String withRevision(String text, long revision) {
        var matcher = java.util.regex.Pattern.compile("\\{rev([+-]\\d+)?}").matcher(text);
        return matcher.replaceAll(match ->
                Long.toString(
                        revision + (match.group(1) == null ? 0 : Long.parseLong(match.group(1)))));
    }

    public static List<String> splitArguments(String text) {
        List<String> args = new ArrayList<>();
        StringBuilder arg = new StringBuilder();
        boolean inArg = false;
        char quote = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (quote == 0 && c == ' ') {
                if (inArg) args.add(arg.toString());
                arg.setLength(0);
                inArg = false;
                continue;
            }
            inArg = true;
            if (c == quote) quote = 0;
            else if (quote == 0 && (c == '\'' || c == '"')) quote = c;
            else if (c == '\\' && quote != '\'') {
                char escapeChar = text.charAt(++i);
                if (escapeChar == 'x') {
                    arg.append((char) Integer.parseInt(text.substring(i + 1, i + 3), 16));
                    i += 2;
                } else {
                    arg.append(escapeChar == 'n' ? '\n' : escapeChar);
                }
            } else {
                arg.append(c);
            }
        }
        if (inArg) args.add(arg.toString());
        return args;
    }
}
