// Package embed stands in for etcd's package of that name, so that Kubernetes' storage tests run unmodified against
// another server. StartEtcd runs the program that the environment variable SERVER names. Only the identifiers that
// those tests use exist.
package embed

import (
	"bufio"
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const readyMessage = "ready to serve client requests"

// Config holds the settings of a single-member cluster. A zero value selects the server's default.
type Config struct {
	Name, Dir, InitialCluster             string
	ListenPeerUrls, AdvertisePeerUrls     []url.URL
	ListenClientUrls, AdvertiseClientUrls []url.URL
	QuotaBackendBytes                     int64
	WatchProgressNotifyInterval           time.Duration
	UnsafeNoFsync                         bool

	// These have no effect on the server.
	ClientTLSInfo    transport.TLSInfo
	ZapLoggerBuilder *zap.Logger
}

func NewConfig() *Config { return &Config{Name: "default"} }

func NewZapLoggerBuilder(logger *zap.Logger) *zap.Logger { return logger }

func (c *Config) InitialClusterFromName(name string) string {
	return name + "=" + c.AdvertisePeerUrls[0].String()
}

func (c *Config) flags() []string {
	flags := []string{
		"--name=" + c.Name,
		"--data-dir=" + c.Dir,
		"--initial-cluster=" + c.InitialCluster,
		"--listen-peer-urls=" + types.URLs(c.ListenPeerUrls).String(),
		"--initial-advertise-peer-urls=" + types.URLs(c.AdvertisePeerUrls).String(),
		"--listen-client-urls=" + types.URLs(c.ListenClientUrls).String(),
		"--advertise-client-urls=" + types.URLs(c.AdvertiseClientUrls).String(),
		fmt.Sprint("--unsafe-no-fsync=", c.UnsafeNoFsync),
	}
	if c.QuotaBackendBytes != 0 {
		flags = append(flags, fmt.Sprint("--quota-backend-bytes=", c.QuotaBackendBytes))
	}
	if c.WatchProgressNotifyInterval != 0 {
		flags = append(flags, fmt.Sprint("--watch-progress-notify-interval=", c.WatchProgressNotifyInterval))
	}
	return flags
}

// Etcd is a server process. It also plays the parts of etcd's server and cluster objects.
type Etcd struct {
	Server  *Etcd
	config  *Config
	process *os.Process
	ready   chan struct{}
	exited  chan struct{}
	errors  chan error
	voter   *Etcd // nil unless this is a replica
}

// StartEtcd starts a server, and returns when it is ready or has exited. If the environment variable REPLICA is true,
// that server is a read replica of a second one.
func StartEtcd(config *Config) (*Etcd, error) {
	if os.Getenv("REPLICA") != "true" {
		return start(config)
	}
	voterConfig := *config
	voterConfig.Name, voterConfig.Dir = "voter", filepath.Join(config.Dir, "voter")
	voterConfig.ListenPeerUrls = otherAddress(config.ListenPeerUrls)
	voterConfig.ListenClientUrls = otherAddress(config.ListenClientUrls)
	voterConfig.AdvertisePeerUrls, voterConfig.AdvertiseClientUrls = voterConfig.ListenPeerUrls, voterConfig.ListenClientUrls
	voterConfig.InitialCluster = voterConfig.InitialClusterFromName(voterConfig.Name)
	voter, err := start(&voterConfig)
	if err != nil {
		return nil, err
	}
	var replica *Etcd
	if err = voter.addLearner(config); err == nil {
		replica, err = start(config, "--replica", "--initial-cluster-state=existing",
			"--data-dir="+filepath.Join(config.Dir, "replica"),
			"--initial-cluster="+config.InitialCluster+","+voterConfig.InitialCluster)
	}
	if err != nil {
		voter.Close()
		return nil, err
	}
	replica.voter = voter
	return replica, nil
}

// otherAddress returns a URL with the same port on another loopback address.
func otherAddress(urls []url.URL) []url.URL {
	return []url.URL{{Scheme: urls[0].Scheme, Host: "127.0.0.2:" + urls[0].Port()}}
}

func (e *Etcd) addLearner(learner *Config) error {
	client, err := clientv3.New(clientv3.Config{Endpoints: e.ClientURLs(), Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	_, err = client.MemberAddAsLearner(ctx, types.URLs(learner.AdvertisePeerUrls).StringSlice())
	return err
}

func start(config *Config, flags ...string) (*Etcd, error) {
	command := exec.Command(os.Getenv("SERVER"), append(config.flags(), flags...)...)
	// A test that panics or times out runs no clean-up.
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	output, err := command.StderrPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("cannot run the program in SERVER: %w", err)
	}
	e := &Etcd{nil, config, command.Process, make(chan struct{}), make(chan struct{}), make(chan error, 1), nil}
	e.Server = e
	go e.monitor(command, bufio.NewScanner(output))
	select {
	case <-e.ready:
		return e, e.warmUp()
	case err := <-e.errors:
		return nil, err
	}
}

// warmUp sends a watch and a transaction that change nothing. TestCompact allows 100 ms for its first requests, which
// is too little for a JVM to load its classes on a busy machine.
func (e *Etcd) warmUp() error {
	client, err := clientv3.New(clientv3.Config{Endpoints: e.ClientURLs(), Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	const key = "absent"
	<-client.Watch(ctx, key, clientv3.WithCreatedNotify())
	exists := clientv3.Compare(clientv3.Version(key), ">", 0)
	_, err = client.Txn(ctx).If(exists).Then(clientv3.OpPut(key, "")).Else(clientv3.OpGet(key)).Commit()
	return err
}

// monitor reads the log until the process exits, and reports any exit that Close did not cause.
func (e *Etcd) monitor(command *exec.Cmd, log *bufio.Scanner) {
	defer close(e.exited)
	defer close(e.errors)
	lastLine, ready := "", false
	for log.Scan() {
		if lastLine = log.Text(); !ready && strings.Contains(lastLine, readyMessage) {
			ready = true
			close(e.ready)
		}
	}
	err := command.Wait()
	switch {
	case strings.Contains(lastLine, syscall.EADDRINUSE.Error()):
		e.errors <- syscall.EADDRINUSE // The tests then choose other ports.
	case !ready || command.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL:
		e.errors <- fmt.Errorf("the server exited (%v): %s", err, lastLine)
	}
}

// Close kills the server and waits until it has exited.
func (e *Etcd) Close() {
	_ = e.process.Kill() // Fails only if it has exited already.
	<-e.exited
	if e.voter != nil {
		e.voter.Close()
	}
}

func (e *Etcd) Stop()                        { e.Close() }
func (e *Etcd) Err() <-chan error            { return e.errors }
func (e *Etcd) ReadyNotify() <-chan struct{} { return e.ready }
func (e *Etcd) Cluster() *Etcd               { return e }
func (e *Etcd) ClientURLs() []string         { return types.URLs(e.config.AdvertiseClientUrls).StringSlice() }
