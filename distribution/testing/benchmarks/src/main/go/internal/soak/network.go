package soak

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"

	"benchmarks/internal/cluster"
	"benchmarks/internal/must"
)

// A network is the address and the certificate that all servers and clients of a run share.
type network struct {
	host        string
	certificate *cluster.Certificate
	http        *http.Client
}

// newNetwork derives a loopback address from the process ID, so that no concurrent run takes a port while its member is
// down.
func newNetwork(dir string) *network {
	pid := os.Getpid()
	host := fmt.Sprintf("127.%d.%d.%d", 1+pid>>16, pid>>8&0xff, pid&0xff)
	certificate := cluster.NewCertificate(dir, host)
	transport := &http.Transport{
		TLSClientConfig:     certificate.ClientConfig.Clone(),
		MaxIdleConnsPerHost: 2 * writerCount,
		DisableCompression:  true,
	}
	return &network{host: host, certificate: certificate, http: &http.Client{Transport: transport}}
}

// A statusError is an HTTP response that reports a failure.
type statusError struct {
	code int
	body string
}

func (e statusError) Error() string { return fmt.Sprintf("HTTP status %d: %.300s", e.code, e.body) }

// send makes one request with an optional JSON body, and returns the body of a successful response.
func (n *network) send(ctx context.Context, method, url string, body []byte) ([]byte, error) {
	request := must.Get(http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body)))
	request.Header.Set("Content-Type", "application/json")
	response, err := n.http.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if response.StatusCode >= 300 {
		return nil, statusError{response.StatusCode, string(content)}
	}
	return content, err
}

// get returns the first successful response to a repeated request.
func (n *network) get(url string) []byte {
	var content []byte
	must.Succeed(retry(func(ctx context.Context) (err error) {
		content, err = n.send(ctx, "GET", url, nil)
		return err
	}))
	return content
}
