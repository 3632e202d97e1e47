package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"

	"go.etcd.io/etcd/client/pkg/v3/transport"

	"benchmarks/internal/must"
)

// A network is the address and the self-signed certificate that all servers and clients of a run share.
type network struct {
	host, certFile, keyFile string
	tls                     *tls.Config
	http                    *http.Client
}

// newNetwork derives a loopback address from the process ID. Concurrent runs can thus use the same ports, and no other
// program takes a port while its member is down.
func newNetwork() *network {
	pid := os.Getpid()
	n := &network{
		host:     fmt.Sprintf("127.%d.%d.%d", 1+pid>>16, pid>>8&0xff, pid&0xff),
		certFile: path("cert.pem"),
		keyFile:  path("key.pem"),
	}
	// Members also verify the source address of a peer, which is 127.0.0.1.
	must.Succeed(execute("openssl", "req", "-x509", "-nodes", "-newkey", "rsa:2048", "-subj", "/O=system:masters/CN=soak",
		"-addext", "subjectAltName=IP:127.0.0.1,IP:"+n.host, "-keyout", n.keyFile, "-out", n.certFile))
	n.tls = must.Get(transport.TLSInfo{CertFile: n.certFile, KeyFile: n.keyFile, TrustedCAFile: n.certFile}.ClientConfig())
	n.http = &http.Client{Transport: &http.Transport{
		TLSClientConfig: n.tls.Clone(), MaxIdleConnsPerHost: 2 * writerCount, DisableCompression: true,
	}}
	return n
}

func (n *network) url(port int) string { return fmt.Sprintf("https://%s:%d", n.host, port) }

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
