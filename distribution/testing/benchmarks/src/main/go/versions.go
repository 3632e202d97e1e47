package main

import (
	"log"
	"os"
	"os/exec"
	"regexp"

	"benchmarks/internal/report"
	"benchmarks/internal/scenario"
)

// showProperties makes a JVM print its system properties.
const showProperties = "-XshowSettings:properties"

var (
	serverVersionPattern = regexp.MustCompile(`(etcd Version: .*)`)
	vendorVersionPattern = regexp.MustCompile(`java\.vendor\.version = (.*)`)
	javaVersionPattern   = regexp.MustCompile(`java\.runtime\.version = (.*)`)
)

// describeServers returns the version of each server, and that of the first JVM that one of them runs on.
func describeServers(servers []scenario.Server) (described []report.Server, java string) {
	for _, server := range servers {
		command := exec.Command(server.Executable, "--version")
		command.Env = append(os.Environ(), "QUORATE_JAVA_OPTS="+showProperties)
		output := outputOf(command)
		described = append(described, report.Server{Name: server.Name, Version: firstMatch(output, serverVersionPattern)})
		if java == "" {
			java = firstMatch(output, vendorVersionPattern, javaVersionPattern)
		}
	}
	return described, java
}

// describeJava returns the version of a java command.
func describeJava(java string) string {
	output := outputOf(exec.Command(java, showProperties, "-version"))
	return firstMatch(output, vendorVersionPattern, javaVersionPattern)
}

func outputOf(command *exec.Cmd) string {
	output, err := command.CombinedOutput()
	if err != nil {
		log.Fatalf("cannot run %v: %v\n%s", command, err, output)
	}
	return string(output)
}

// firstMatch returns the group of the first pattern that matches, or an empty string.
func firstMatch(text string, patterns ...*regexp.Regexp) string {
	for _, pattern := range patterns {
		if match := pattern.FindStringSubmatch(text); match != nil {
			return match[1]
		}
	}
	return ""
}
