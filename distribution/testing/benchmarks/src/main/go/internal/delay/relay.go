package delay

import (
	"bytes"
	"errors"
	"net"
	"time"

	"benchmarks/internal/must"
)

// Relay forwards TCP connections to a target address until the listener is closed. It adds a round-trip time, and does
// not limit the bandwidth.
func Relay(listener net.Listener, target string, rtt *Delay) {
	for {
		in, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		must.Succeed(err)
		out, err := net.Dial("tcp", target)
		if err != nil {
			in.Close()
			continue
		}
		go copyDelayed(out, in, rtt)
		go copyDelayed(in, out, rtt)
	}
}

// copyDelayed copies from one connection to another, half an RTT late, with at most 16 MiB in flight.
func copyDelayed(to, from net.Conn, rtt *Delay) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	queue := make(chan chunk, 256)
	go func() {
		defer close(queue)
		buffer := make([]byte, 64<<10)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			queue <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(rtt.Get() / 2)}
		}
	}()
	defer to.Close()
	for c := range queue {
		sleepUntil(c.due)
		// After an error, the opposite direction closes the source, which ends this loop.
		_, _ = to.Write(c.data)
	}
}
