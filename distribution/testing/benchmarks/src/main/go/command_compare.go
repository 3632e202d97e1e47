package main

import (
	"errors"
	"flag"
	"os"

	"benchmarks/internal/compare"
	"benchmarks/internal/publish"
)

// compareCommand measures a published comparison with etcd.
type compareCommand struct {
	roundOptions
	servers serverList

	parts         func() compare.Parts
	defineOptions func(flags *flag.FlagSet) // nil if the comparison has no options of its own
}

func newCompareCommand(parts func() compare.Parts, publication publish.Comparison) *compareCommand {
	return &compareCommand{roundOptions: roundOptions{publication: publication}, parts: parts}
}

func newInterfacesCommand() *compareCommand {
	var etcdV2 string
	c := newCompareCommand(func() compare.Parts { return compare.Interfaces(etcdV2) }, publish.Interfaces)
	c.defineOptions = func(flags *flag.FlagSet) {
		flags.StringVar(&etcdV2, "etcd-v2", os.ExpandEnv("$HOME/.cache/quorate/etcd-3.4/etcd"),
			"the executable `file` of etcd 3.4, which serves the v2 API; .ci/install-tools installs the default")
	}
	return c
}

func (c *compareCommand) define(flags *flag.FlagSet) {
	c.roundOptions.define(flags)
	c.definePublish(flags, c.publication)
	flags.Var(&c.servers, "server", "a server as `NAME=FILE`; required twice, first for Quorate and then for etcd")
	if c.defineOptions != nil {
		c.defineOptions(flags)
	}
}

func (c *compareCommand) validate(arguments []string) error {
	if len(c.servers) != 2 {
		return errors.New("--server must be given twice, first for Quorate and then for etcd")
	}
	return rejectArguments(arguments)
}

func (c *compareCommand) run(description string) {
	servers, java := describeServers(c.servers)
	comparison := compare.New(c.parts(), c.servers[0], c.servers[1], c.dir)
	c.measureRounds(c.newReport(description, java, servers), comparison.MeasureRound)
}
