package scenario

import (
	"fmt"
	"time"

	"benchmarks/internal/cluster"
)

// RampWindow is the duration of each measurement of a Ramp.
const RampWindow = 8 * time.Second

// Ramp measures how a new cluster warms up. Many callers send puts from the moment at which it is ready. It reports each
// window of time separately.
type Ramp struct {
	Callers, Members, Windows int
	TLS                       bool // mutual TLS for clients and peers
}

// NewRamp returns the published configuration.
func NewRamp() *Ramp { return &Ramp{Callers: 1000, Members: clusterSize, Windows: 24} }

// RampOperation returns the name under which a window is reported. The first window has the index 0.
func RampOperation(window int) string {
	seconds := int(RampWindow.Seconds())
	return fmt.Sprintf("%d to %d s", window*seconds, (window+1)*seconds)
}

func (r *Ramp) measure(config cluster.Config, record recorder) {
	defer failAfter(time.Hour + time.Duration(r.Windows)*RampWindow).Stop()
	if r.TLS {
		certificate := cluster.NewCertificate(config.Dir)
		config.ClientTLS, config.PeerTLS = certificate, certificate
	}
	c := startSaturatedCluster(config, r.Members)
	defer c.stop()
	for window := range r.Windows {
		c.saturate(RampOperation(window), r.Callers, RampWindow, putRequest, record)
	}
}
