package main

import (
	"errors"
	"flag"
	"math/rand/v2"
	"os"
	"time"

	"benchmarks/internal/soak"
)

// soakCommand runs the soak test. The arguments after "--" are flags for the members.
type soakCommand struct{ options soak.Options }

func (c *soakCommand) define(flags *flag.FlagSet) {
	c.options = soak.Options{Duration: time.Hour, KillInterval: 5 * time.Minute, Rate: 50, Objects: 3000, MemoryLimitMiB: 512}
	o := &c.options
	flags.StringVar(&o.Server, "server", "", "the `file` bin/etcd of an unpacked tarball, or etcd's own executable; required")
	flags.StringVar(&o.Dir, "dir", "", "a new `directory` for the data, the logs and samples.csv; required")
	flags.StringVar(&o.KubeAPIServer, "kube-apiserver", os.ExpandEnv("$HOME/.cache/quorate/kubernetes-1.34.3/bin/kube-apiserver"),
		"the executable `file` of the API server")
	flags.DurationVar(&o.Duration, "duration", o.Duration, "the `time` for which objects are written; at least four kill intervals")
	flags.Var(duration(&o.KillInterval, 30*time.Second), "kill-interval", "the `time` between leader kills, and between compactions")
	flags.Var(number(&o.Rate, 1), "rate", "the `number` of writes per second")
	flags.Var(number(&o.Objects, soak.MinObjects), "objects", "the `number` of ConfigMaps and Leases")
	flags.Var(number(&o.MemoryLimitMiB, 1), "memory-limit", "the memory limit of each member, in `MiB`")
	flags.StringVar(&o.Backends, "backends", "",
		"a comma-separated `list` of storage plugins, assigned to the members in turn; the first member is never killed")
	flags.Uint64Var(&o.Seed, "seed", rand.Uint64(), "the `seed` of the writers")
}

func (c *soakCommand) validate(arguments []string) error {
	c.options.ServerFlags = arguments
	switch {
	case c.options.Server == "" || c.options.Dir == "":
		return errors.New("--server and --dir are required")
	case c.options.Duration < 4*c.options.KillInterval:
		return errors.New("--duration must be at least four times --kill-interval")
	}
	return nil
}

func (c *soakCommand) run(string) { soak.Run(c.options) }
