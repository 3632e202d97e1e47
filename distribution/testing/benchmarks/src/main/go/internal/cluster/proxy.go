package cluster

import (
	"os/exec"

	"benchmarks/internal/process"
)

// StartProxy starts a gRPC proxy of this member, without TLS, and returns without waiting for it. A client uses the proxy
// like a member, but the proxy is not one of Members, so the caller must stop it.
func (m *Member) StartProxy() *Member {
	config := m.cluster.config
	address := FreeAddress(config.Host)
	proxy := &Member{Name: m.Name + "-proxy", ClientURL: url(address, nil), cluster: m.cluster, clientAddress: address}
	command := exec.Command(config.Executable, "grpc-proxy", "start", "--endpoints="+m.clientAddress, "--listen-addr="+address)
	proxy.Process = process.Start(command, proxy.logPath(), nil)
	return proxy
}
