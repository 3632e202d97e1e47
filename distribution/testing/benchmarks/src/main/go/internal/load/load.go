// Package load generates requests, and measures their latency.
package load

import (
	"math/rand/v2"
	"sync"
	"time"
)

// OpenLoop starts requests as a Poisson process, whether or not earlier ones have returned.
func OpenLoop(perSecond float64, window time.Duration, request func()) (latencies []time.Duration) {
	var mutex sync.Mutex
	var requests sync.WaitGroup
	for next, end := time.Now(), time.Now().Add(window); next.Before(end); {
		next = next.Add(time.Duration(rand.ExpFloat64() / perSecond * float64(time.Second)))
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

// Timed returns the duration of a request.
func Timed(request func()) time.Duration {
	start := time.Now()
	request()
	return time.Since(start)
}
