package integration

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/testutil"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/config"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"go.etcd.io/etcd/tests/v3/framework/testutils"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// The election timeout is five times that of etcd's framework, because processes share the CPU less evenly than
// goroutines. The tests derive their waits from these values. The minimum lease TTL is still one second.
const (
	tickMillis     = 10
	heartbeatTicks = 5
	electionTicks  = 50
)

// Member is a server process that can be restarted. It also plays the part of etcd's server object.
type Member struct {
	config.ServerConfig
	Server      *Member
	GRPCURL     string
	Client      *clientv3.Client
	LogObserver *testutils.LogObserver

	// ServerClient is always nil: in etcd, it calls the server without a connection.
	ServerClient *clientv3.Client

	cluster *Cluster
	joining bool
	id      types.ID

	// These belong to the current process. The control client bypasses the bridge, and no test closes it.
	process       *os.Process
	ready, exited chan struct{}
	control       *clientv3.Client
	bridge        *bridge
	peerProxy     io.Closer
}

// MustNewMember returns a member that is neither started nor part of the cluster.
func (c *Cluster) MustNewMember(t testutil.TB) *Member {
	m := &Member{cluster: c}
	m.Server = m
	m.Name = fmt.Sprint("m", c.created)
	c.created++
	m.DataDir = t.TempDir()
	m.TickMs, m.ElectionTicks = tickMillis, electionTicks
	m.PeerURLs = types.MustNewURLs([]string{socketURL(c.config.PeerTLS, m.socket(peerProxyPort))})
	m.GRPCURL = m.clientURL()
	if c.config.UseBridge {
		m.GRPCURL = socketURL(c.config.ClientTLS, m.socket(bridgePort))
	}
	core, observer := testutils.NewLogObserver(zap.InfoLevel)
	m.Logger, m.LogObserver = zap.New(core), observer
	return m
}

// The first digit of the port in the name of each of a member's sockets.
const (
	clientPort = iota + 1
	bridgePort
	peerPort
	peerProxyPort
)

// socket returns a file name that has the form of an address, so that it matches the test certificates.
func (m *Member) socket(port int) string { return fmt.Sprintf("localhost:%d00%s", port, m.Name[1:]) }

func socketURL(tls *transport.TLSInfo, socket string) string {
	if tls != nil {
		return "unixs://" + socket
	}
	return "unix://" + socket
}

func (m *Member) clientURL() string {
	return socketURL(m.cluster.config.ClientTLS, m.socket(clientPort))
}

func (m *Member) flags() []string {
	c := m.cluster.config
	peers := types.URLsMap{}
	for _, peer := range m.cluster.Members {
		peers[peer.Name] = peer.PeerURLs
	}
	var flags []string
	set := func(name string, value any) { flags = append(flags, fmt.Sprintf("--%s=%v", name, value)) }
	set("name", m.Name)
	set("data-dir", m.DataDir)
	set("initial-cluster", peers)
	if m.joining {
		set("initial-cluster-state", "existing")
	}
	set("listen-peer-urls", socketURL(c.PeerTLS, m.socket(peerPort)))
	set("initial-advertise-peer-urls", m.PeerURLs)
	set("listen-client-urls", m.clientURL())
	set("advertise-client-urls", m.clientURL())
	set("heartbeat-interval", heartbeatTicks*tickMillis)
	set("election-timeout", electionTicks*tickMillis)
	set("bcrypt-cost", 4)
	set("strict-reconfig-check", !c.DisableStrictReconfigCheck)
	// Some tests set the interval in a global variable of etcd's server instead.
	progressInterval := c.WatchProgressNotifyInterval
	if progressInterval == 0 {
		progressInterval = v3rpc.GetProgressReportInterval().Truncate(time.Second)
	}
	set("watch-progress-notify-interval", progressInterval)
	for name, value := range map[string]int64{
		"max-learners":             int64(c.MaxLearners),
		"max-request-bytes":        int64(c.MaxRequestBytes),
		"quota-backend-bytes":      c.QuotaBackendBytes,
		"snapshot-count":           int64(c.SnapshotCount),
		"snapshot-catchup-entries": int64(c.SnapshotCatchUpEntries),
	} {
		if value != 0 {
			set(name, value)
		}
	}
	if c.GRPCKeepAliveMinTime != 0 {
		set("grpc-keepalive-min-time", c.GRPCKeepAliveMinTime)
	}
	for prefix, tls := range map[string]*transport.TLSInfo{"": c.ClientTLS, "peer-": c.PeerTLS} {
		if tls != nil {
			set(prefix+"cert-file", tls.CertFile)
			set(prefix+"key-file", tls.KeyFile)
			set(prefix+"trusted-ca-file", tls.TrustedCAFile)
			set(prefix+"client-cert-auth", tls.ClientCertAuth)
		}
	}
	return flags
}

// start starts the process and the proxy for its peers.
func (m *Member) start() error {
	command := exec.Command(os.Getenv("SERVER"), m.flags()...)
	// etcd's framework sets ETCD_VERIFY, which is meant for the server that it would embed.
	command.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "ETCD_") })
	log, err := command.StderrPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		return fmt.Errorf("cannot run the program in SERVER: %w", err)
	}
	m.process, m.ready, m.exited = command.Process, make(chan struct{}), make(chan struct{})
	go m.monitor(command, bufio.NewScanner(log), m.ready, m.exited)
	m.peerProxy, err = m.cluster.network.forward(m.socket(peerProxyPort), m.socket(peerPort), m.process.Pid)
	return err
}

// monitor copies the log to standard error and to the observer until the process exits.
func (m *Member) monitor(command *exec.Cmd, log *bufio.Scanner, ready, exited chan struct{}) {
	defer close(exited)
	for log.Scan() {
		fmt.Fprintln(os.Stderr, m.Name, log.Text())
		m.Logger.Info(log.Text())
		if ready != nil && strings.Contains(log.Text(), "ready to serve client requests") {
			close(ready)
			ready = nil
		}
	}
	fmt.Fprintln(os.Stderr, m.Name, "exited:", command.Wait())
}

// awaitReady waits until the member serves clients or, in a cluster without a quorum, listens. Then it creates the
// bridge and the clients.
func (m *Member) awaitReady() error {
	err := poll(m.Name+" to start", func(context.Context) bool {
		return !m.running() || isClosed(m.ready) || !m.cluster.hasQuorum() && isListening(m.socket(clientPort))
	})
	if err != nil {
		return err
	}
	if !m.running() {
		return fmt.Errorf("%s exited while it was starting; see its log", m.Name)
	}
	if m.cluster.config.UseBridge {
		listener, err := transport.NewUnixListener(m.socket(bridgePort))
		if err != nil {
			return err
		}
		m.bridge = newBridge(socketDialer(m.socket(clientPort)), listener)
	}
	if m.control, err = m.cluster.newClient(m.clientURL()); err != nil {
		return err
	}
	if m.id == 0 {
		ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
		defer cancel()
		status, err := m.status(ctx)
		if err != nil {
			return err
		}
		m.id = types.ID(status.Header.MemberId)
	}
	if m.Client == nil {
		m.Client, err = m.cluster.newClient(m.GRPCURL)
	}
	return err
}

// Launch starts the member, and waits as awaitReady does.
func (m *Member) Launch() error {
	if err := m.start(); err != nil {
		return err
	}
	return m.awaitReady()
}

func (m *Member) Restart(testutil.TB) error { return m.Launch() }

// Stop shuts the member down, and waits until it has exited.
func (m *Member) Stop(testutil.TB) { m.stop(syscall.SIGTERM) }

// Terminate kills the member, and waits until it has exited.
func (m *Member) Terminate(testutil.TB) { m.stop(syscall.SIGKILL) }

func (m *Member) stop(signal os.Signal) {
	if m.process == nil {
		return
	}
	if m.bridge != nil {
		m.bridge.Close()
	}
	if m.control != nil {
		m.control.Close()
	}
	_ = m.process.Signal(signal) // Fails only if it has exited already.
	<-m.exited
	if m.peerProxy != nil {
		m.peerProxy.Close()
	}
	m.process, m.bridge, m.control, m.peerProxy = nil, nil, nil, nil
}

func (m *Member) running() bool                { return m.process != nil && !isClosed(m.exited) }
func (m *Member) ID() types.ID                 { return m.id }
func (m *Member) MemberID() types.ID           { return m.id }
func (m *Member) URL() string                  { return m.clientURL() }
func (m *Member) Bridge() Bridge               { return m.bridge }
func (m *Member) ReadyNotify() <-chan struct{} { return m.ready }
func (m *Member) StopNotify() <-chan struct{}  { return m.exited }

// leader returns the ID of the leader that the member follows, or 0.
func (m *Member) leader(ctx context.Context) types.ID {
	status, _ := m.status(ctx)
	return types.ID(status.GetLeader())
}

func (m *Member) status(ctx context.Context) (*pb.StatusResponse, error) {
	return pb.NewMaintenanceClient(m.control.ActiveConnection()).Status(ctx, &pb.StatusRequest{}, grpc.WaitForReady(true))
}

// WaitStarted waits until the member's client can read its local state.
func (m *Member) WaitStarted(t testutil.TB) { awaitRead(t, m.Client, clientv3.WithSerializable()) }

// WaitOK waits until the member has started and follows a leader.
func (m *Member) WaitOK(t testutil.TB) {
	m.WaitStarted(t)
	await(t, m.Name+" to have a leader", func(ctx context.Context) bool { return m.leader(ctx) != 0 })
}

// InjectPartition discards all traffic between this member and the others.
func (m *Member) InjectPartition(_ testutil.TB, others ...*Member) {
	for _, other := range others {
		m.cluster.network.cut(m.process.Pid, other.process.Pid)
	}
}

func (m *Member) RecoverPartition(_ testutil.TB, others ...*Member) {
	for _, other := range others {
		m.cluster.network.mend(m.process.Pid, other.process.Pid)
	}
}

// Metric returns the value of the first sample that starts with name and contains all labels, or "".
func (m *Member) Metric(name string, labels ...string) (string, error) {
	dial := func(string, string) (net.Conn, error) { return socketDialer(m.socket(clientPort)).Dial() }
	client := http.Client{Transport: &http.Transport{Dial: dial, DisableKeepAlives: true}, Timeout: waitTimeout}
	response, err := client.Get("http://localhost/metrics")
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	samples := bufio.NewScanner(response.Body)
	for samples.Scan() {
		sample := samples.Text()
		lacks := func(label string) bool { return !strings.Contains(sample, label) }
		if strings.HasPrefix(sample, name) && !slices.ContainsFunc(labels, lacks) {
			return sample[strings.LastIndex(sample, " ")+1:], nil
		}
	}
	return "", samples.Err()
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}
