package cluster

import (
	"fmt"
	"log"
	"math/rand/v2"
	"net"

	"benchmarks/internal/must"
)

// Localhost is the default address of servers.
const Localhost = "127.0.0.1"

// The ports are below Linux's ephemeral range, so an outgoing connection cannot take one while its server is down.
const (
	firstPort = 10_000
	portCount = 5_000
)

// portsTried starts at random, so that concurrent runs are unlikely to choose the same ports.
var portsTried = rand.N(portCount)

// FreeAddress returns a host with a port that is not in use. Consecutive calls return different ports. Not thread-safe.
func FreeAddress(host string) string {
	var err error
	for range portCount {
		portsTried++
		address := net.JoinHostPort(host, fmt.Sprint(firstPort+portsTried%portCount))
		var listener net.Listener
		if listener, err = net.Listen("tcp", address); err == nil {
			must.Succeed(listener.Close())
			return address
		}
	}
	log.Fatalf("found no free port on %s: %v", host, err)
	return ""
}
