package main

import (
	"errors"
	"flag"
	"log"
	"os"
	"path/filepath"
	"time"

	"benchmarks/internal/coordination"
	"benchmarks/internal/must"
	"benchmarks/internal/publish"
)

// coordinationCommand measures the published comparison with ZooKeeper.
type coordinationCommand struct {
	roundOptions
	loadDuration time.Duration
}

func (c *coordinationCommand) define(flags *flag.FlagSet) {
	c.roundOptions.define(flags)
	c.definePublish(flags, publish.ZooKeeper)
	c.loadDuration = coordination.PublishedDuration
	flags.Var(duration(&c.loadDuration, time.Millisecond), "duration", "the `time` for which each load runs")
}

func (c *coordinationCommand) validate(arguments []string) error {
	if c.publishRoot != "" && c.loadDuration != coordination.PublishedDuration {
		return errors.New("the published rows are named after the default duration; omit --duration or --publish")
	}
	return rejectArguments(arguments)
}

func (c *coordinationCommand) run(description string) {
	application := coordination.Application{Java: javaCommand(), ClassPath: classPath(), LoadDuration: c.loadDuration}
	results := c.newReport(description, describeJava(application.Java), coordination.Systems)
	benchmark := coordination.New(application, c.dir)
	defer benchmark.Close()
	c.measureRounds(results, benchmark.MeasureRound)
}

func javaCommand() string {
	if home := os.Getenv("JAVA_HOME"); home != "" {
		return filepath.Join(home, "bin", "java")
	}
	return "java"
}

// classPath returns the JAR files that Maven has built for the application. The run script puts this program next to
// them, in target/go.
func classPath() []string {
	target := filepath.Dir(filepath.Dir(must.Get(os.Executable())))
	application := must.Get(filepath.Glob(filepath.Join(target, "quorate-distribution-benchmarks-*.jar")))
	if len(application) == 0 {
		log.Fatal("the application is not built; run .build/mvn -pl distribution/testing/benchmarks -am package -DskipTests")
	}
	return append(application, must.Get(filepath.Glob(filepath.Join(target, "lib", "*.jar")))...)
}
