package main

import (
	"errors"
	"flag"

	"benchmarks/internal/compare"
	"benchmarks/internal/publish"
)

// compareCommand measures the published comparison with etcd.
type compareCommand struct {
	roundOptions
	servers serverList
}

func (c *compareCommand) define(flags *flag.FlagSet) {
	c.roundOptions.define(flags)
	c.definePublish(flags, publish.Etcd)
	flags.Var(&c.servers, "server", "a server as `NAME=FILE`; required twice, first for Quorate and then for etcd")
}

func (c *compareCommand) validate(arguments []string) error {
	if len(c.servers) != 2 {
		return errors.New("--server must be given twice, first for Quorate and then for etcd")
	}
	return rejectArguments(arguments)
}

func (c *compareCommand) run(description string) {
	servers, java := describeServers(c.servers)
	comparison := compare.New(c.servers[0], c.servers[1], c.dir)
	c.measureRounds(c.newReport(description, java, servers), comparison.MeasureRound)
}
