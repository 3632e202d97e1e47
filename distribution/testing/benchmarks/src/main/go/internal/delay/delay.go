// Package delay simulates distant members and slow disks on one machine.
package delay

import (
	"sync/atomic"
	"syscall"
	"time"
)

// A Delay is a duration that can change while it is in use.
type Delay struct{ nanos atomic.Int64 }

// Get returns the current duration.
func (d *Delay) Get() time.Duration { return time.Duration(d.nanos.Load()) }

// Set changes the duration.
func (d *Delay) Set(value time.Duration) { d.nanos.Store(int64(value)) }

// sleepUntil blocks its thread, because Go's timers are up to a millisecond late.
func sleepUntil(due time.Time) {
	for wait := time.Until(due); wait > 0; wait = time.Until(due) {
		span := syscall.NsecToTimespec(int64(wait))
		_ = syscall.Nanosleep(&span, nil)
	}
}
