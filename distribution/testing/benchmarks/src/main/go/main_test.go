package main

import (
	"errors"
	"flag"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"benchmarks/internal/scenario"
)

func mustParse[C command](t *testing.T, line string) (C, string) {
	t.Helper()
	c, description, err := parse(strings.Fields(line), io.Discard)
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return c.(C), description
}

func TestScenarioHasThePublishedSizesByDefault(t *testing.T) {
	c, _ := mustParse[*scenarioCommand](t, "scale --server quorate=bin/etcd")
	if !reflect.DeepEqual(c.scenario, scenario.NewScale()) || c.rounds != 3 || c.jsonFile != "" {
		t.Errorf("got %+v with %+v", c.scenario, c.roundOptions)
	}
	if expected := (serverList{{Name: "quorate", Executable: "bin/etcd"}}); !reflect.DeepEqual(c.servers, expected) {
		t.Errorf("got the servers %+v", []scenario.Server(c.servers))
	}
}

func TestListReplacesItsDefault(t *testing.T) {
	c, _ := mustParse[*scenarioCommand](t, "latency --server a=1 --rtt 50ms,1ms")
	if rtts := c.scenario.(*scenario.Latency).RTTs; !slices.Equal(rtts, []time.Duration{50 * time.Millisecond, time.Millisecond}) {
		t.Errorf("got %v", rtts)
	}
}

func TestFirstServerFlagsAreNotPassedToTheSecond(t *testing.T) {
	c, _ := mustParse[*scenarioCommand](t, "light --first-server-flag -x --server a=1 --server b=2 --first-server-flag -y")
	if first, second := c.servers[0].Flags, c.servers[1].Flags; !slices.Equal(first, []string{"-x", "-y"}) || len(second) > 0 {
		t.Errorf("got %v and %v", first, second)
	}
}

func TestSoakPassesTheRemainingArgumentsToTheMembers(t *testing.T) {
	c, _ := mustParse[*soakCommand](t, "soak --server etcd --dir d -- --log-level=debug")
	if !slices.Equal(c.options.ServerFlags, []string{"--log-level=debug"}) {
		t.Errorf("got %v", c.options.ServerFlags)
	}
}

func TestDescriptionOmitsLocalPaths(t *testing.T) {
	_, description := mustParse[command](t, "compare --server a=/x --server b=/y --dir /fast --rounds 7 --json r.json --publish .")
	if description != "compare --rounds 7" {
		t.Errorf("got %q", description)
	}
}

func TestEveryCommandHasHelp(t *testing.T) {
	for _, c := range commands() {
		var help strings.Builder
		_, _, err := parse([]string{c.name, "--help"}, &help)
		if !errors.Is(err, flag.ErrHelp) || !strings.Contains(help.String(), "-dir directory") {
			t.Errorf("%s: got %v and\n%s", c.name, err, &help)
		}
	}
}

func TestInvalidCommandLineIsRejected(t *testing.T) {
	for line, message := range map[string]string{
		"lihgt":                                      `unknown command "lihgt"`,
		"light":                                      "--server must be given once or twice",
		"light --server x":                           "NAME=FILE",
		"light --server a=1 --server a=2":            "must have different names",
		"light --server a=1 --rate":                  "needs an argument: -rate",
		"light --server a=1 --rate many":             "must be a number",
		"light --server a=1 --rate 0":                "at least 1",
		"light --server a=1 --duration 5":            "must be a duration with a unit",
		"light --server a=1 --keys 1":                "not defined: -keys",
		"light --server a=1 --publish .":             "not defined: -publish",
		"light --server a=1 5":                       `unexpected argument "5"`,
		"latency --server a=1 --rtt 2ms,-1ms":        "at least 0s",
		"scale --server a=1 --phases load,lst":       `unknown phase "lst" (available: compact,`,
		"compare --server a=1":                       "must be given twice",
		"coordination --duration 1s --publish .":     "omit --duration or --publish",
		"ramp --server a=1 --tls --publish .":        "needs the default configuration",
		"soak --server etcd":                         "--dir are required",
		"soak --server etcd --dir d --duration 19m":  "at least four times",
		"soak --server e --dir d --kill-interval 5s": "at least 30s",
	} {
		if _, _, err := parse(strings.Fields(line), io.Discard); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s: expected %q, but got %v", line, message, err)
		}
	}
}
