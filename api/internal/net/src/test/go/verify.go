// Verifies the certificates of CertificateCasesIT with Go's TLS stack, as etcd's tools do.
//
//	go run verify.go DIR
//
// DIR/cases.txt has one line per case: its directory, and the host that the client connects to, or "-" if a server
// verifies a client certificate. Each case directory contains cert.pem, key.pem and ca.pem. The output has one line per
// case: its directory, a tab, and either the error message, or "ok" and the certificate's common name in hexadecimal.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"
)

func main() {
	dir := os.Args[1]
	cases, err := os.Open(filepath.Join(dir, "cases.txt"))
	check(err)
	var first *tls.Certificate
	for lines := bufio.NewScanner(cases); lines.Scan(); {
		name, host, _ := strings.Cut(lines.Text(), " ")
		presented, err := tls.LoadX509KeyPair(filepath.Join(dir, name, "cert.pem"), filepath.Join(dir, name, "key.pem"))
		if err == nil {
			if first == nil {
				first = &presented
			}
			err = verify(presented, *first, host, pool(filepath.Join(dir, name, "ca.pem")))
		}
		if err != nil {
			fmt.Printf("%s\t%s\n", name, err)
		} else {
			fmt.Printf("%s\tok %x\n", name, commonName(presented))
		}
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func commonName(presented tls.Certificate) string {
	leaf, err := x509.ParseCertificate(presented.Certificate[0])
	check(err)
	return leaf.Subject.CommonName
}

func pool(file string) *x509.CertPool {
	text, err := os.ReadFile(file)
	check(err)
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		panic(file)
	}
	return pool
}

// connected returns both ends of a connection.
func connected() (net.Conn, net.Conn) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	defer listener.Close()
	verifier, err := net.Dial("tcp", listener.Addr().String())
	check(err)
	presenter, err := listener.Accept()
	check(err)
	end := time.Now().Add(time.Minute)
	check(verifier.SetDeadline(end))
	check(presenter.SetDeadline(end))
	return verifier, presenter
}

// verify performs a handshake and returns the error of the side that verifies the presented certificate.
func verify(presented, serverCert tls.Certificate, host string, trusted *x509.CertPool) error {
	verifier, presenter := connected()
	defer verifier.Close()
	defer presenter.Close()
	if host != "-" {
		go tls.Server(presenter, &tls.Config{Certificates: []tls.Certificate{presented}}).Handshake()
		return tls.Client(verifier, &tls.Config{RootCAs: trusted, ServerName: host}).Handshake()
	}
	client := tls.Client(presenter, &tls.Config{
		InsecureSkipVerify: true,
		// Like etcd's clients, presents the certificate to every server.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &presented, nil
		},
	})
	go func() {
		client.Handshake()
		client.Read(make([]byte, 1))
	}()
	return tls.Server(verifier, &tls.Config{
		Certificates: []tls.Certificate{serverCert},
		ClientCAs:    trusted,
		ClientAuth:   tls.RequireAndVerifyClientCert,
	}).Handshake()
}
