package main

import (
	"errors"
	"flag"
	"time"

	"benchmarks/internal/publish"
	"benchmarks/internal/report"
	"benchmarks/internal/scenario"
)

// scenarioCommand measures one scenario, and reports all of its results.
type scenarioCommand struct {
	roundOptions
	servers          serverList
	firstServerFlags repeated

	scenario    scenario.Scenario
	defineSizes func(flags *flag.FlagSet) // nil if the scenario has no options of its own
}

func (c *scenarioCommand) define(flags *flag.FlagSet) {
	c.roundOptions.define(flags)
	flags.Var(&c.servers, "server", "a server as `NAME=FILE`; required, and given twice to compare the first with the second")
	flags.Var(&c.firstServerFlags, "first-server-flag", "a `flag` for the first server, such as --storage-log=xodus; repeatable")
	if c.defineSizes != nil {
		c.defineSizes(flags)
	}
}

func (c *scenarioCommand) validate(arguments []string) error {
	if len(c.servers) < 1 || len(c.servers) > 2 {
		return errors.New("--server must be given once or twice")
	}
	c.servers[0].Flags = c.firstServerFlags
	return rejectArguments(arguments)
}

func (c *scenarioCommand) run(description string) {
	servers, java := describeServers(c.servers)
	c.measureRounds(c.newReport(description, java, servers), c.measureRound)
}

func (c *scenarioCommand) measureRound(round int, results *report.Report) {
	for _, server := range report.InRound(round, c.servers) {
		scenario.Run(c.scenario, server, c.dir, func(key report.Key, value float64) { results.Add(server.Name, key, value) })
	}
}

func newProductionCommand() *scenarioCommand {
	s := scenario.NewProduction()
	return &scenarioCommand{scenario: s, defineSizes: func(flags *flag.FlagSet) {
		flags.Var(number(&s.Objects, 1), "keys", "the `number` of objects")
	}}
}

func newLightCommand() *scenarioCommand {
	s := scenario.NewLight()
	return &scenarioCommand{scenario: s, defineSizes: func(flags *flag.FlagSet) {
		defineLowRate(flags, &s.LowRate, "the `number` of requests per second")
	}}
}

func newFootprintCommand() *scenarioCommand {
	s := scenario.NewFootprint()
	return &scenarioCommand{scenario: s, defineSizes: func(flags *flag.FlagSet) {
		flags.Var(number(&s.BurstUpdates, 0), "updates", "the `number` of updates in the burst")
		flags.Var(duration(&s.Duration, 0), "duration", "the `time` between the burst and the second measurement")
	}}
}

func newLatencyCommand() *scenarioCommand {
	s := scenario.NewLatency()
	return &scenarioCommand{scenario: s, defineSizes: func(flags *flag.FlagSet) {
		defineLowRate(flags, &s.LowRate, "the `number` of puts, and of gets, per second and member")
		flags.Var(delays(&s.RTTs), "rtt", "a comma-separated `list` of round-trip times between any two members")
		flags.Var(delays(&s.FsyncDelays), "fsync-delay", "a comma-separated `list` of times that are added to every fsync")
	}}
}

func defineLowRate(flags *flag.FlagSet, sizes *scenario.LowRate, rateUsage string) {
	flags.Var(number(&sizes.Rate, 1), "rate", rateUsage)
	flags.Var(duration(&sizes.Duration, time.Millisecond), "duration", "the `time` that each measurement takes")
	flags.Var(number(&sizes.WarmUpRequests, 0), "warm-up-requests",
		"the `number` of requests of each kind that make the cluster warm; 0 measures only the fresh cluster")
}

// rampCommand is a scenario whose default configuration is published.
type rampCommand struct {
	scenarioCommand
	ramp *scenario.Ramp
}

func newRampCommand() *rampCommand {
	s := scenario.NewRamp()
	return &rampCommand{scenarioCommand{scenario: s}, s}
}

func (c *rampCommand) define(flags *flag.FlagSet) {
	c.scenarioCommand.define(flags)
	c.definePublish(flags, publish.Ramp)
	flags.Var(number(&c.ramp.Windows, 1), "windows", "the `number` of measurements, of eight seconds each")
	flags.Var(number(&c.ramp.Members, 1), "members", "the `number` of members")
	flags.BoolVar(&c.ramp.TLS, "tls", false, "use mutual TLS for clients and peers")
}

func (c *rampCommand) validate(arguments []string) error {
	if c.publishRoot != "" && (*c.ramp != *scenario.NewRamp() || len(c.firstServerFlags) > 0 || len(c.servers) != 2) {
		return errors.New("--publish needs the default configuration, and --server first for Quorate and then for etcd")
	}
	return c.scenarioCommand.validate(arguments)
}

func newFailoverCommand() *scenarioCommand { return &scenarioCommand{scenario: scenario.NewFailover()} }

func newScaleCommand() *scenarioCommand {
	s := scenario.NewScale()
	return &scenarioCommand{scenario: s, defineSizes: func(flags *flag.FlagSet) {
		flags.Var(list[string]{&s.Phases, parsePhase}, "phases", "a comma-separated `list` of load, kill, compact, join and resume")
		flags.Var(number(&s.Keys, 1), "keys", "the `number` of keys")
		flags.Var(number(&s.ValueBytes, 1), "value-bytes", "the `size` of each value")
		flags.Var(number(&s.HistoryMB, 0), "history-mb", "the `size` of the unrelated history in the phase resume")
	}}
}
