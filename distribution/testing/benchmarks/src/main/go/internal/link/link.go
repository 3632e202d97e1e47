// Package link relays TCP connections with a delay, and counts their bytes.
package link

import (
	"bytes"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"benchmarks/internal/must"
)

// A Link has a round-trip time, and no limit on its bandwidth.
type Link struct {
	RTT   Delay
	Bytes atomic.Int64 // in both directions
}

// A Delay is a duration that can change while it is in use.
type Delay struct{ nanos atomic.Int64 }

func (d *Delay) Get() time.Duration { return time.Duration(d.nanos.Load()) }

func (d *Delay) Set(value time.Duration) { d.nanos.Store(int64(value)) }

// Listen reserves a loopback port.
func Listen() net.Listener { return must.Get(net.Listen("tcp", "127.0.0.1:0")) }

// URL returns the HTTP URL of a port.
func URL(listener net.Listener) string { return "http://" + listener.Addr().String() }

// Relay forwards connections to a port, each over the link that route returns for it.
func Relay(listener net.Listener, target net.Addr, route func(net.Conn) *Link) {
	for {
		in := must.Get(listener.Accept())
		out, err := net.Dial("tcp", target.String())
		if err != nil {
			in.Close()
			continue
		}
		l := route(in)
		go l.copyDelayed(out, in)
		go l.copyDelayed(in, out)
	}
}

// copyDelayed copies from one connection to another, half an RTT late, with at most 16 MiB in flight.
func (l *Link) copyDelayed(to, from net.Conn) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	queue := make(chan chunk, 256)
	go func() {
		defer close(queue)
		buffer := make([]byte, 64<<10)
		for n, err := from.Read(buffer); err == nil; n, err = from.Read(buffer) {
			l.Bytes.Add(int64(n))
			queue <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(l.RTT.Get() / 2)}
		}
	}()
	defer to.Close()
	for c := range queue {
		SleepUntil(c.due)
		// After an error, the opposite direction closes the source, which ends this loop.
		_, _ = to.Write(c.data)
	}
}

// SleepUntil blocks its thread, because Go's timers are up to a millisecond late.
func SleepUntil(due time.Time) {
	for wait := time.Until(due); wait > 0; wait = time.Until(due) {
		span := syscall.NsecToTimespec(int64(wait))
		_ = syscall.Nanosleep(&span, nil)
	}
}
