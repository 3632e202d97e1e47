package coordination

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"benchmarks/internal/cluster"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

const (
	mainClass        = "io.quorate.benchmarks.coordination.Instance"
	clusterSize      = 3
	portsPerInstance = 3 // ZooKeeper needs one each for the quorum, for elections and for clients.
)

// An Application is the Java program that is measured.
type Application struct {
	Java         string // the java command
	ClassPath    []string
	LoadDuration time.Duration
}

// A group is the instances of the application that form one cluster.
type group struct {
	Application
	system    string
	dir       string
	ports     []string
	instances []*instance
}

// An instance is one JVM. It answers each line on its standard input with a line on its standard output.
type instance struct {
	*process.Process
	jvmOptions []string
	logPath    string
	input      io.WriteCloser
	output     *bufio.Scanner
}

// newGroup returns instances that have not been started, with a new directory under parentDir.
func (a Application) newGroup(system, parentDir string, size int) *group {
	g := &group{Application: a, system: system, dir: must.Get(os.MkdirTemp(parentDir, system+"-"))}
	for range size * portsPerInstance {
		_, port, err := net.SplitHostPort(cluster.FreeAddress(cluster.Localhost))
		must.Succeed(err)
		g.ports = append(g.ports, port)
	}
	for range size {
		g.instances = append(g.instances, &instance{})
	}
	return g
}

// start starts the instances, and waits until each has written a key.
func (g *group) start() {
	for i, in := range g.instances {
		dataDir := filepath.Join(g.dir, fmt.Sprint("m", i))
		command := exec.Command(g.Java, slices.Concat(
			[]string{"-Xmx1g", "-XX:+UseG1GC"},
			in.jvmOptions,
			[]string{"-cp", strings.Join(g.ClassPath, ":"), mainClass},
			[]string{g.system, fmt.Sprint(i), dataDir, strings.Join(g.ports, ","), fmt.Sprint(g.LoadDuration.Milliseconds())},
		)...)
		in.logPath = dataDir + ".log"
		in.input = must.Get(command.StdinPipe())
		in.output = bufio.NewScanner(must.Get(command.StdoutPipe()))
		in.Process = process.Start(command, in.logPath, nil)
	}
	for _, in := range g.instances {
		if line := in.readLine(); line != "ready" {
			log.Fatalf("an instance printed %q; see %s", line, in.logPath)
		}
	}
}

// run runs a workload on all instances at once, and returns the sum of their operations per second.
func (g *group) run(w workload) float64 {
	for _, in := range g.instances {
		must.Get(fmt.Fprintln(in.input, w.name))
	}
	operations := 0
	for _, in := range g.instances {
		operations += must.Get(strconv.Atoi(in.readLine()))
	}
	return float64(operations) / g.LoadDuration.Seconds()
}

func (g *group) processes() (processes process.Group) {
	for _, in := range g.instances {
		processes = append(processes, in.Process)
	}
	return processes
}

// stop kills the instances, and deletes their data and logs.
func (g *group) stop() {
	for _, in := range g.instances {
		in.Stop(syscall.SIGKILL)
	}
	must.Succeed(os.RemoveAll(g.dir))
}

// counter returns a constant of Instance.Counter in the application.
func (in *instance) counter(name string) float64 {
	must.Get(fmt.Fprintln(in.input, "?"+name))
	return must.Get(strconv.ParseFloat(in.readLine(), 64))
}

func (in *instance) readLine() string {
	if !in.output.Scan() {
		log.Fatalf("an instance has exited; see %s", in.logPath)
	}
	return in.output.Text()
}

// exit closes the instance's standard input, and waits until the instance has exited.
func (in *instance) exit() {
	go func() {
		// The JVM would block if its messages filled the pipe.
		for in.output.Scan() {
			log.Print(in.output.Text())
		}
	}()
	in.StopBy(in.input.Close)
}
