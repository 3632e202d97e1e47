package io.quorate.setup;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Platform;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The user, the variables and the flags with which systemd would start the member now. */
public final class ServiceEnvironment {
    /** One assignment in the output of systemctl, which quotes those with special characters. */
    private static final Pattern ASSIGNMENT =
            Pattern.compile("\"(\\w+)=((?:[^\"\\\\]++|\\\\.)*+)\"|(\\w+)=(\\S*)");

    private ServiceEnvironment() {}

    /**
     * Returns a command that runs a program in that environment, with the flags appended.
     *
     * @throws ConfigException if there is no such service, or the caller is not root
     */
    public static ProcessBuilder command(List<String> program) throws IOException {
        if (!Platform.isRootOnLinux()) {
            throw new ConfigException("only root can read the service's configuration; use sudo");
        }
        if (!SystemdService.isAvailable() || property("FragmentPath").isEmpty()) {
            throw new ConfigException(
                    "systemd has no unit %s; pass the member's flags instead of --service"
                            .formatted(SystemdService.UNIT));
        }
        Map<String, String> variables = parseAssignments(property("Environment"));
        for (String file : property("EnvironmentFiles").lines().toList()) {
            Path path = Path.of(file.replaceFirst(" \\(ignore_errors=\\w+\\)$", ""));
            variables.putAll(EnvironmentFile.read(path).variables());
        }
        List<String> words = new ArrayList<>();
        String user = property("User");
        if (!user.isEmpty()) {
            String group = Subprocess.run("id", "-g", user);
            words.addAll(
                    List.of("setpriv", "--reuid=" + user, "--regid=" + group, "--init-groups"));
        }
        words.addAll(program);
        words.addAll(SystemdService.daemonArguments(variables));
        var command = new ProcessBuilder(words).directory(Path.of("/").toFile());
        Path directory = Path.of(property("WorkingDirectory"));
        if (directory.toFile().isDirectory()) command.directory(directory.toFile());
        command.environment().keySet().retainAll(List.of("PATH", "JAVA_HOME"));
        command.environment().putAll(variables);
        return command;
    }

    static Map<String, String> parseAssignments(String text) {
        Map<String, String> variables = new HashMap<>();
        for (var match : ASSIGNMENT.matcher(text).results().toList()) {
            if (match.group(1) == null) variables.put(match.group(3), match.group(4));
            else variables.put(match.group(1), match.group(2).replaceAll("\\\\(.)", "$1"));
        }
        return variables;
    }

    private static String property(String name) throws IOException {
        return Subprocess.run(
                "systemctl", "show", "--property=" + name, "--value", SystemdService.UNIT);
    }
}
