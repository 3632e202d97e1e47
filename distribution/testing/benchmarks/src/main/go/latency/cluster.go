package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"benchmarks/internal/link"
	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

// A member is a server process and a client of it.
type member struct {
	*clientv3.Client
	*process.Process
}

func (m member) put() { must.Get(m.Put(ctx, fmt.Sprint("/keys/", rand.N(1000)), value)) }

func (m member) get() { must.Get(m.Get(ctx, "/keys/1")) }

func (m member) renew() { must.Get(m.KeepAliveOnce(ctx, lease)) }

func (m member) status() *clientv3.StatusResponse { return must.Get(m.Status(ctx, m.Endpoints()[0])) }

// startCluster starts the members, behind relays unless the load is light, and returns when all serve reads.
func startCluster() (members []member) {
	var clientPorts, peerPorts, relays []net.Listener
	var cluster []string
	for i := range *memberCount {
		clientPorts, peerPorts, relays = append(clientPorts, link.Listen()), append(peerPorts, link.Listen()), append(relays, link.Listen())
		if *light {
			relays[i].Close()
			relays[i] = peerPorts[i]
		}
		cluster = append(cluster, fmt.Sprint("m", i, "=", link.URL(relays[i])))
	}
	// The ports were reserved until now, so that they differ.
	for _, port := range slices.Concat(clientPorts, peerPorts) {
		must.Succeed(port.Close())
	}
	for i := range *memberCount {
		if !*light {
			go link.Relay(relays[i], peerPorts[i].Addr(), func(net.Conn) *link.Link { return &peerLink })
		}
		name := fmt.Sprint("m", i)
		arguments := slices.Concat([]string{
			"--name", name, "--data-dir", filepath.Join(*dir, name),
			"--listen-client-urls", link.URL(clientPorts[i]), "--advertise-client-urls", link.URL(clientPorts[i]),
			"--listen-peer-urls", link.URL(peerPorts[i]), "--initial-advertise-peer-urls", link.URL(relays[i]),
			"--initial-cluster", strings.Join(cluster, ","),
		}, flag.Args())
		members = append(members, member{
			must.Get(clientv3.New(clientv3.Config{Endpoints: []string{link.URL(clientPorts[i])}, Logger: zap.NewNop()})),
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
