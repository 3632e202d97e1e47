// Judges the certificates of CertificateCasesTest as etcd's tools do.
//
//	go run judge.go FOLDER
//
// FOLDER/cases.txt has a line for each case: its folder, and the host that a client connects to, or
// "-" where a server judges a client. In the case's folder are cert.pem, key.pem and ca.pem. For each
// case a line is written: its folder, a tab, and what was said; "ok" for good certificates.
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
	folder := os.Args[1]
	cases, err := os.Open(filepath.Join(folder, "cases.txt"))
	check(err)
	var first *tls.Certificate
	for lines := bufio.NewScanner(cases); lines.Scan(); {
		name, host, _ := strings.Cut(lines.Text(), " ")
		own, err := tls.LoadX509KeyPair(filepath.Join(folder, name, "cert.pem"), filepath.Join(folder, name, "key.pem"))
		if err == nil {
			if first == nil {
				first = &own
			}
			err = judge(own, *first, host, pool(filepath.Join(folder, name, "ca.pem")))
		}
		said := "ok"
		if err != nil {
			said = err.Error()
		}
		fmt.Printf("%s\t%s\n", name, said)
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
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
	near, err := net.Dial("tcp", listener.Addr().String())
	check(err)
	far, err := listener.Accept()
	check(err)
	end := time.Now().Add(time.Minute)
	check(near.SetDeadline(end))
	check(far.SetDeadline(end))
	return near, far
}

// judge shakes hands and returns what the side says that looks at own.
func judge(own, any tls.Certificate, host string, trusted *x509.CertPool) error {
	near, far := connected()
	defer near.Close()
	defer far.Close()
	if host != "-" {
		go tls.Server(far, &tls.Config{Certificates: []tls.Certificate{own}}).Handshake()
		return tls.Client(near, &tls.Config{RootCAs: trusted, ServerName: host}).Handshake()
	}
	client := tls.Client(far, &tls.Config{
		InsecureSkipVerify: true,
		// As etcd's clients, which show theirs to every server.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &own, nil
		},
	})
	go func() {
		client.Handshake()
		client.Read(make([]byte, 1))
	}()
	return tls.Server(near, &tls.Config{
		Certificates: []tls.Certificate{any},
		ClientCAs:    trusted,
		ClientAuth:   tls.RequireAndVerifyClientCert,
	}).Handshake()
}
