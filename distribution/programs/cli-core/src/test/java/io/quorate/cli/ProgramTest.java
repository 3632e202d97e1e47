package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Tests a small sample tool. The expected output has cobra's layout. */
final class ProgramTest {
    private static final String HELP_FOOTER = "See the manual for details.";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final List<Invocation> invocations = new ArrayList<>();

    private int run(Map<String, String> environment, String... args) {
        out.reset();
        err.reset();
        Terminal terminal = new Terminal(new ByteArrayInputStream(new byte[0]), out, err);
        Command putCommand =
                Command.leaf(
                                "put [options] <key>",
                                "Puts a key",
                                invocations::add,
                                Flag.integer("limit", "maximum number of keys").withShorthand("l"),
                                Flag.bool("prefix", "match a key prefix"),
                                Flag.string("order", "ASCEND or DESCEND")
                                        .withChoices("ASCEND", "DESCEND"))
                        .withGroup("Keys");
        Command memberCommand =
                Command.parent(
                                "member <subcommand>",
                                "Member commands",
                                "Manages cluster members",
                                Command.leaf(
                                        "list",
                                        "Lists members",
                                        invocation -> {
                                            throw new ExitException(
                                                    ExitException.BAD_FEATURE, "listing failed");
                                        }))
                        .withGroup("Cluster");
        Command shellCommand =
                Command.leaf("shell [a|b]", "Selects shell a or b", invocations::add)
                        .withChoices("a", "b")
                        .withGroup("Cluster");
        Command rootCommand =
                Command.parent("tool", "A tool.", "", putCommand, memberCommand, shellCommand)
                        .withPersistentFlags(
                                Flag.of(
                                                "endpoints",
                                                FlagType.STRINGS,
                                                "localhost",
                                                "server addresses")
                                        .withHidden(true),
                                Flag.bool("hex", "print in hexadecimal").withHidden(true),
                                Flag.of("timeout", FlagType.DURATION, "5s", "request timeout")
                                        .withHidden(true));
        return new Program(
                        rootCommand, List.of("Keys", "Cluster"), HELP_FOOTER, terminal, environment)
                .run(List.of(args));
    }

    private int run(String... args) {
        return run(Map.of(), args);
    }

    private String out() {
        return Latin1Strings.of(out.toByteArray());
    }

    private String err() {
        return Latin1Strings.of(err.toByteArray());
    }

    @Test
    void flagsAreAcceptedInAnyPositionAndForm() {
        assertEquals(
                0, run("--hex", "--endpoints=a,b", "put", "k", "-l5", "--endpoints", "c", "v"));
        FlagValues flags = invocations.getLast().flags();
        assertTrue(flags.getBoolean("hex"));
        assertEquals(List.of("a", "b", "c"), flags.getList("endpoints"));
        assertEquals(5, flags.getLong("limit"));
        assertEquals(List.of("k", "v"), invocations.getLast().arguments());
        assertEquals(0, run("put", "-l=0x10", "--", "--hex", "-x"));
        assertEquals(16, invocations.getLast().flags().getLong("limit"));
        assertEquals(List.of("--hex", "-x"), invocations.getLast().arguments());
    }

    @Test
    @Tag("CT-05")
    void invalidFlagPrintsUsageAndExitsWithCodeOne() {
        assertEquals(1, run("put", "--foo"));
        assertEquals(
                """
                Error: unknown flag: --foo
                Usage:
                  tool put [options] <key> [flags]

                Flags:
                  -h, --help           help for put
                  -l, --limit int      maximum number of keys
                      --order string   ASCEND or DESCEND
                      --prefix         match a key prefix

                """,
                err());
        assertEquals("", out());
        Map.of(
                        "put -q", "unknown shorthand flag: 'q' in -q",
                        "put --order", "flag needs an argument: --order",
                        "put -l", "flag needs an argument: 'l' in -l",
                        "put ---x", "bad flag syntax: ---x",
                        "put -lx",
                                "invalid argument \"x\" for \"-l, --limit\" flag:"
                                        + " strconv.ParseInt: parsing \"x\": invalid syntax",
                        "put --prefix=maybe",
                                "invalid argument \"maybe\" for \"--prefix\" flag:"
                                        + " strconv.ParseBool: parsing \"maybe\": invalid syntax",
                        "put --timeout 5",
                                "invalid argument \"5\" for \"--timeout\" flag: time: missing unit"
                                        + " in duration \"5\"; expected a duration with the units ns, us, ms, s, m or h, such as 30s or 1h30m")
                .forEach((line, message) -> {
                    assertEquals(1, run(line.split(" ")));
                    assertEquals("Error: " + message, err().lines().findFirst().orElseThrow());
                });
    }

    @Test
    @Tag("CT-05")
    void unknownCommandPrintsSuggestions() {
        assertEquals(1, run("pot", "k"));
        assertEquals(
                """
                Error: unknown command "pot" for "tool"

                Did you mean this?
                \tput

                Run 'tool --help' for usage.
                """,
                err());
        assertEquals(1, run("xxxxxxx"));
        assertEquals(
                "Error: unknown command \"xxxxxxx\" for \"tool\"\n"
                        + "Run 'tool --help' for usage.\n",
                err());
    }

    @Test
    void unknownSubcommandFails() {
        assertEquals(1, run("member", "--timeout", "5s", "lst"));
        assertEquals(
                """
                Error: unknown command "lst" for "tool member"

                Did you mean this?
                \tlist

                Run 'tool member --help' for usage.
                """,
                err());
        assertEquals("", out());
        assertEquals(0, run("member"));
        assertEquals(0, run("member", "lst", "--help"));
    }

    @Test
    @Tag("CT-18")
    @Tag("SD-55")
    void enDashDoesNotStartFlag() {
        assertEquals(1, run(Latin1Strings.encodeUtf8("–endpoints"), "put", "k"));
        assertTrue(
                err().startsWith(
                                Latin1Strings.encodeUtf8("Error: unknown command \"–endpoints\"")));
    }

    @Test
    @Tag("CT-15")
    void uniquePrefixSelectsCommand() {
        assertEquals(4, run("mem", "li"));
        assertEquals("Error: listing failed\n", err());
    }

    @Test
    @Tag("CT-16")
    void helpGroupsCommandsAndOmitsHiddenFlags() {
        String expected =
                """
                A tool.

                Usage:
                  tool [command]

                Keys
                  put         Puts a key

                Cluster
                  help        Help about any command
                  member      Member commands
                  shell       Selects shell a or b

                Use "tool [command] --help" for more information about a command.
                See the manual for details.
                """;
        for (String[] args : new String[][] {{}, {"help"}, {"-h"}, {"--help"}}) {
            assertEquals(0, run(args));
            assertEquals(expected, out());
        }
        assertEquals(0, run("member"));
        assertEquals(
                """
                Manages cluster members

                Usage:
                  tool member [command]

                Available Commands:
                  list        Lists members

                Flags:
                  -h, --help   help for member

                Use "tool member [command] --help" for more information about a command.
                See the manual for details.
                """,
                out());
        assertEquals(0, run("help", "foo"));
        assertTrue(err().startsWith("Unknown help topic [`foo`]\nUsage:\n  tool [command]\n"));
    }

    @Test
    void argumentMustBeOneOfChoices() {
        assertEquals(0, run("shell", "a"));
        assertEquals(1, run("shell", "c"));
        assertTrue(err().startsWith("Error: invalid argument \"c\" for \"tool shell\"\n"));
        assertEquals(1, run("shell"));
        assertTrue(err().startsWith("Error: accepts 1 arg(s), received 0\n"));
    }

    @Test
    @Tag("CT-60")
    void completionFollowsCobraProtocol() {
        Map.of(
                        List.of("__complete", "pu"), "put\tPuts a key\n:4\n",
                        List.of("__complete", "member", ""), "list\tLists members\n:4\n",
                        List.of("__complete", "put", "--p"), "--prefix\tmatch a key prefix\n:4\n",
                        List.of("__complete", "put", "--order", ""), "ASCEND\nDESCEND\n:0\n",
                        List.of("__complete", "put", "--order="), "ASCEND\nDESCEND\n:0\n",
                        List.of("__complete", "put", "k", ""), ":0\n",
                        List.of("__completeNoDesc", "shell", ""), "a\nb\n:4\n",
                        List.of("__complete", "foo", ""), ":0\n")
                .forEach((args, expected) -> {
                    assertEquals(0, run(args.toArray(String[]::new)));
                    assertEquals(expected, out(), args::toString);
                });
    }

    @Test
    @Tag("CT-03")
    void environmentSetsFlagsAbsentFromCommandLine() {
        Map<String, String> environment =
                Map.of("TOOL_HEX", "true", "TOOL_TIMEOUT", "invalid", "TOOL_FOO", "1");
        assertEquals(0, run(environment, "put", "k"));
        FlagValues flags = EnvironmentFlags.apply(invocations.getLast(), "TOOL", Set.of());
        assertTrue(flags.getBoolean("hex"));
        assertEquals("5s", flags.getString("timeout"), "an invalid value is ignored");
        assertTrue(
                err().endsWith(
                                "\"msg\":\"unrecognized environment variable\","
                                        + "\"environment-variable\":\"TOOL_FOO=1\"}\n"),
                err());
    }

    @Test
    @Tag("CT-03")
    void flagConflictsWithItsEnvironmentVariable() {
        assertEquals(0, run(Map.of("TOOL_HEX", "true"), "put", "k", "--hex"));
        ExitException exception =
                assertThrows(
                        ExitException.class,
                        () -> EnvironmentFlags.apply(invocations.getLast(), "TOOL", Set.of()));
        assertEquals(1, exception.code());
        assertTrue(
                err().contains("conflicting environment variable is shadowed by corresponding")
                        && err().contains("\"environment-variable\":\"TOOL_HEX\""),
                err());
    }
}
