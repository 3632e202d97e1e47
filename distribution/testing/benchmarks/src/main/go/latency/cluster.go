package main

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"benchmarks/internal/process"
)

// A member is a server process and a client of it.
type member struct {
	*clientv3.Client
	*process.Process
}

func (m member) put() { must(m.Put(ctx, fmt.Sprint("/keys/", rand.N(1000)), value)) }

func (m member) get() { must(m.Get(ctx, "/keys/1")) }

func (m member) status() *clientv3.StatusResponse { return must(m.Status(ctx, m.Endpoints()[0])) }

// startCluster starts each member behind a relay, and returns when all serve reads.
func startCluster() (members []member) {
	var clientPorts, peerPorts, relays []net.Listener
	var cluster []string
	for i := range *memberCount {
		clientPorts, peerPorts, relays = append(clientPorts, listen()), append(peerPorts, listen()), append(relays, listen())
		cluster = append(cluster, fmt.Sprint("m", i, "=", url(relays[i])))
	}
	// The ports were reserved until now, so that they differ.
	for _, port := range slices.Concat(clientPorts, peerPorts) {
		check(port.Close())
	}
	for i := range *memberCount {
		go relay(relays[i], peerPorts[i].Addr())
		name := fmt.Sprint("m", i)
		arguments := slices.Concat([]string{
			"--name", name, "--data-dir", filepath.Join(*dir, name),
			"--listen-client-urls", url(clientPorts[i]), "--advertise-client-urls", url(clientPorts[i]),
			"--listen-peer-urls", url(peerPorts[i]), "--initial-advertise-peer-urls", url(relays[i]),
			"--initial-cluster", strings.Join(cluster, ","),
		}, flag.Args())
		members = append(members, member{
			must(clientv3.New(clientv3.Config{Endpoints: []string{url(clientPorts[i])}, Logger: zap.NewNop()})),
			process.Start(filepath.Join(*dir, name+".log"), *server, arguments...),
		})
	}
	for _, m := range members {
		for _, err := m.Get(ctx, "/"); err != nil; _, err = m.Get(ctx, "/") {
			time.Sleep(100 * time.Millisecond)
		}
	}
	return members
}

func listen() net.Listener { return must(net.Listen("tcp", "127.0.0.1:0")) }

func url(listener net.Listener) string { return "http://" + listener.Addr().String() }

// relay forwards connections to a peer port.
func relay(listener net.Listener, target net.Addr) {
	for {
		in := must(listener.Accept())
		out, err := net.Dial("tcp", target.String())
		if err != nil {
			in.Close()
			continue
		}
		go copyDelayed(out, in)
		go copyDelayed(in, out)
	}
}

// copyDelayed copies from one connection to another, half an RTT late, with at most 16 MiB in flight.
func copyDelayed(to, from net.Conn) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	queue := make(chan chunk, 256)
	go func() {
		defer close(queue)
		buffer := make([]byte, 64<<10)
		for n, err := from.Read(buffer); err == nil; n, err = from.Read(buffer) {
			queue <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(*rtt / 2)}
		}
	}()
	defer to.Close()
	for c := range queue {
		sleepUntil(c.due)
		// After an error, the opposite direction closes the source, which ends this loop.
		_, _ = to.Write(c.data)
	}
}

// sleepUntil blocks its thread, because Go's timers are up to a millisecond late.
func sleepUntil(due time.Time) {
	for wait := time.Until(due); wait > 0; wait = time.Until(due) {
		span := syscall.NsecToTimespec(int64(wait))
		_ = syscall.Nanosleep(&span, nil)
	}
}
