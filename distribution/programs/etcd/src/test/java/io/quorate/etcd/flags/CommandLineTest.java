package io.quorate.etcd.flags;

import static io.quorate.engine.settings.ClusteringSettings.PRE_VOTE;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.PluginSettings.STORAGE_SETTING;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.flag.UsageException;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.CommandLine.Arguments;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The expected messages start with those of etcd 3.7.3 for the same arguments. */
class CommandLineTest {
    @ParameterizedTest
    @Tag("FX-05")
    @ValueSource(strings = {"--name=a", "-name=a", "--name a", "-name a"})
    void acceptsOneOrTwoDashesAndEqualsOrSpace(String commandLine) throws UsageException {
        assertEquals("a", parse(commandLine).values().text(NAME));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--foo | flag provided but not defined: -foo",
                "-foo=1 | flag provided but not defined: -foo",
                "---foo | bad flag syntax: ---foo",
                "-=x | bad flag syntax: -=x",
                "--name | flag needs an argument: -name",
                "--heartbeat-interval abc | invalid value \"abc\" for flag -heartbeat-interval:"
                        + " parse error; expected a non-negative integer without a unit",
                "--heartbeat-interval=-1 | invalid value \"-1\" for flag -heartbeat-interval: parse"
                        + " error; expected a non-negative integer without a unit",
                "--heartbeat-interval 99999999999999999999 | invalid value \"99999999999999999999\""
                        + " for flag -heartbeat-interval: value out of range",
                "--pre-vote=maybe | invalid boolean value \"maybe\" for -pre-vote: parse error; expected true or false",
                "--quota-backend-bytes x | invalid value \"x\" for flag -quota-backend-bytes: parse"
                        + " error; expected an integer without a unit",
                "--grpc-keepalive-timeout 5 | invalid value \"5\" for flag -grpc-keepalive-timeout:"
                        + " parse error; expected a duration with the units ns, us, ms, s, m or h, such as 30s or 1h30m",
                "--backup-retention=7d | invalid value \"7d\" for flag -backup-retention: parse error; expected a duration with the units ns, us, ms, s, m or h, such as 168h for 7d",
                "--memory-limit= | invalid value \"\" for flag -memory-limit: must be a whole number of bytes, KiB, MiB or GiB, such as 512MiB",
                "--memory-limit=512 | invalid value \"512\" for flag -memory-limit: the unit is missing, so this is 512 bytes; write 512MiB",
                "--backup-max-log-size=2 | invalid value \"2\" for flag -backup-max-log-size: the unit is missing, so this is 2 bytes; write 2GiB",
                "--memory-limit=512k | invalid value \"512k\" for flag -memory-limit: too small; write a size such as 512MiB",
                "--max-concurrent-streams x | invalid value \"x\" for flag -max-concurrent-streams:"
                        + " strconv.ParseUint: parsing \"x\": invalid syntax",
                "--initial-cluster-state=foo | invalid value \"foo\" for flag"
                        + " -initial-cluster-state: invalid value; use one of: new, existing",
                "--discovery-fallback zzz | invalid value \"zzz\" for flag -discovery-fallback:"
                        + " invalid value; use one of: exit, proxy",
                "--v2-deprecation zzz | invalid value \"zzz\" for flag -v2-deprecation: invalid"
                        + " value \"zzz\"",
                "--feature-gates zzz | invalid value \"zzz\" for flag -feature-gates: missing bool"
                        + " value for zzz",
                "--feature-gates Foo=true | invalid value \"Foo=true\" for flag -feature-gates:"
                        + " unrecognized feature gate: Foo",
                "--cors zzz | invalid value \"zzz\" for flag -cors: URL scheme must be http, https,"
                        + " unix, or unixs: zzz; write a URL such as http://127.0.0.1:2379",
                "--listen-client-urls foo | invalid value \"foo\" for flag -listen-client-urls: URL"
                        + " scheme must be http, https, unix, or unixs: foo; write a URL such as http://127.0.0.1:2379",
                "--listen-client-urls 10.0.0.1:2379 | invalid value \"10.0.0.1:2379\" for flag -listen-client-urls: parse \"10.0.0.1:2379\": first path segment in URL cannot contain colon; write a URL such as http://127.0.0.1:2379",
                "--listen-client-urls http://127.0.0.1 | invalid value \"http://127.0.0.1\" for"
                        + " flag -listen-client-urls: URL address does not have the form \"host:port\":"
                        + " http://127.0.0.1",
                "--listen-client-urls http://127.0.0.1:1/path | invalid value"
                        + " \"http://127.0.0.1:1/path\" for flag -listen-client-urls: URL must not"
                        + " contain a path: http://127.0.0.1:1/path",
                "--listen-client-urls http://127.0.0.1:abc | invalid value \"http://127.0.0.1:abc\""
                        + " for flag -listen-client-urls: parse \"http://127.0.0.1:abc\": invalid port"
                        + " \":abc\" after host",
                "--listen-client-urls http://[::1 | invalid value \"http://[::1\" for flag"
                        + " -listen-client-urls: parse \"http://[::1\": missing ']' in host",
                "--log-level zzz | invalid value \"zzz\" for flag -log-level: unrecognized level:"
                        + " \"zzz\"",
            })
    void invalidFlagIsRejectedWithGoMessage(String commandLine, String message) {
        String firstLine = parseExpectingError(commandLine).lines().findFirst().orElseThrow();
        assertEquals(message, firstLine);
    }

    @ParameterizedTest
    @Tag("FX-06")
    @Tag("FX-08")
    @Tag("FX-12")
    @CsvSource(
            delimiter = '|',
            value = {
                "--eletion-timeout=5 | did you mean --election-timeout?",
                "--storage-backend=xodus | did you mean --storage-log or --storage-state or"
                        + " --storage-decorator or --storage-setting or --storage-native-memory?",
                "--read-replica | did you mean --replica?",
                "--log-output=stdout | use --log-outputs",
                "--log-package-levels=etcdserver=DEBUG | use --log-level",
                "--peer-ca-file=x | use --peer-trusted-ca-file and --peer-client-cert-auth",
                "--debug | use --log-level=debug",
                "--ca-file=x | use --trusted-ca-file and --client-cert-auth",
            })
    @Tag("SD-66")
    void removedOrMisspelledFlagGetsHint(String commandLine, String hint) {
        List<String> lines = parseExpectingError(commandLine).lines().toList();
        assertTrue(lines.getFirst().startsWith("flag provided but not defined: -"));
        assertEquals(hint, lines.getLast());
    }

    @Test
    void parsingStopsAtFirstPositionalArgument() throws UsageException {
        Arguments parsed = parse("--name a foo --bar");
        assertEquals(Optional.of("foo"), parsed.positional());
        assertEquals("a", parsed.values().text(NAME));
        assertEquals(Optional.of("-"), parse("-").positional());
    }

    @Test
    void booleanFlagDoesNotConsumeNextArgument() throws UsageException {
        Arguments parsed = parse("--pre-vote maybe");
        assertTrue(parsed.values().get(PRE_VOTE));
        assertEquals(Optional.of("maybe"), parsed.positional());
    }

    @Test
    void doubleDashEndsFlags() throws UsageException {
        assertEquals(Optional.empty(), parse("--").positional());
        assertEquals(Optional.of("--name"), parse("-- --name").positional());
    }

    @Test
    void lastValueWinsAndSettingsAccumulate() throws UsageException {
        Configuration values =
                parse("--name a --name b --storage-setting x.k=1 --storage-setting x.l=2").values();
        assertEquals("b", values.text(NAME));
        assertEquals("{x={k=1, l=2}}", values.get(STORAGE_SETTING).byPlugin().toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"-h", "--help", "-help", "--h", "-h=false"})
    void helpFlagOverridesOtherArguments(String flag) throws UsageException {
        assertTrue(parse("--name a " + flag + " --nonsense").helpRequested());
    }

    @Test
    @Tag("FX-07")
    void obsoleteFlagsAreAccepted() throws UsageException {
        Configuration values = parse("--force --vv --snapshot=3").values();
        assertTrue(
                values.isSet(SettingCatalog.get("vv"))
                        && values.isSet(SettingCatalog.get("snapshot")));
    }

    private static Arguments parse(String commandLine) throws UsageException {
        return CommandLine.parse(Arrays.asList(commandLine.split(" ")));
    }

    private static String parseExpectingError(String commandLine) {
        return assertThrows(UsageException.class, () -> parse(commandLine)).getMessage();
    }
}
