// Package load generates requests, and measures their latency.
package load

import (
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Latencies are the durations of requests.
type Latencies []time.Duration

// Percentile returns the latency that a percentage of the requests did not exceed. There must be at least one request.
func (l Latencies) Percentile(percent int) time.Duration {
	sorted := slices.Sorted(slices.Values(l))
	return sorted[min(len(sorted)*percent/100, len(sorted)-1)]
}

// Timed returns the duration of a request.
func Timed(request func()) time.Duration {
	start := time.Now()
	request()
	return time.Since(start)
}

// OpenLoop starts requests as a Poisson process, whether or not earlier ones have returned.
func OpenLoop(perSecond int, window time.Duration, request func()) (latencies Latencies) {
	var mutex sync.Mutex
	var requests sync.WaitGroup
	next := time.Now()
	for end := next.Add(window); next.Before(end); {
		next = next.Add(time.Duration(rand.ExpFloat64() / float64(perSecond) * float64(time.Second)))
		time.Sleep(time.Until(next))
		requests.Go(func() {
			latency := Timed(request)
			mutex.Lock()
			defer mutex.Unlock()
			latencies = append(latencies, latency)
		})
	}
	requests.Wait()
	return latencies
}

// ClosedLoop sends one request at a time, each after a random pause that is shorter than maxPause.
func ClosedLoop(maxPause, window time.Duration, request func()) (latencies Latencies) {
	for end := time.Now().Add(window); len(latencies) == 0 || time.Now().Before(end); {
		time.Sleep(rand.N(maxPause))
		latencies = append(latencies, Timed(request))
	}
	return latencies
}

// Parallel sends the requests 0 to count-1 from a number of concurrent callers, as fast as they are answered.
func Parallel(count, callers int, request func(i int)) Latencies {
	latencies := make(Latencies, count)
	var started atomic.Int64
	var group sync.WaitGroup
	for range callers {
		group.Go(func() {
			for {
				i := int(started.Add(1)) - 1
				if i >= count {
					return
				}
				latencies[i] = Timed(func() { request(i) })
			}
		})
	}
	group.Wait()
	return latencies
}

// Saturate sends requests from a number of concurrent callers, as fast as they are answered, until the window has passed.
// Each caller numbers its requests consecutively, starting at its own index.
func Saturate(callers int, window time.Duration, request func(i int)) Latencies {
	end := time.Now().Add(window)
	latencies := make([]Latencies, callers)
	var group sync.WaitGroup
	for caller := range callers {
		group.Go(func() {
			for i := caller; i == caller || time.Now().Before(end); i++ {
				latencies[caller] = append(latencies[caller], Timed(func() { request(i) }))
			}
		})
	}
	group.Wait()
	return slices.Concat(latencies...)
}
