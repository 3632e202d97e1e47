package cluster

import (
	"crypto/tls"
	"path/filepath"

	"go.etcd.io/etcd/client/pkg/v3/transport"

	"benchmarks/internal/must"
	"benchmarks/internal/process"
)

// A Certificate is a self-signed RSA-2048 certificate that all servers and clients of a run share.
type Certificate struct {
	CertFile, KeyFile string
	ClientConfig      *tls.Config // presents the certificate, and trusts only it
}

// NewCertificate writes a certificate to a directory, with the openssl command. The certificate is valid for Localhost,
// which is also the source address that a member verifies for its peers, and for any additional addresses. Its subject
// is an administrator for kube-apiserver.
func NewCertificate(dir string, addresses ...string) *Certificate {
	c := &Certificate{CertFile: filepath.Join(dir, "cert.pem"), KeyFile: filepath.Join(dir, "key.pem")}
	names := "IP:" + Localhost
	for _, address := range addresses {
		names += ",IP:" + address
	}
	must.Get(process.Run("openssl", "req", "-x509", "-nodes", "-newkey", "rsa:2048",
		"-subj", "/O=system:masters/CN=benchmark", "-addext", "subjectAltName="+names,
		"-keyout", c.KeyFile, "-out", c.CertFile))
	files := transport.TLSInfo{CertFile: c.CertFile, KeyFile: c.KeyFile, TrustedCAFile: c.CertFile}
	c.ClientConfig = must.Get(files.ClientConfig())
	return c
}

// flags returns the flags that make a member require mutual TLS, or none if c is nil. The prefix is "--" for clients,
// and "--peer-" for peers.
func (c *Certificate) flags(prefix string) []string {
	if c == nil {
		return nil
	}
	return []string{
		prefix + "cert-file=" + c.CertFile,
		prefix + "key-file=" + c.KeyFile,
		prefix + "trusted-ca-file=" + c.CertFile,
		prefix + "client-cert-auth",
	}
}
