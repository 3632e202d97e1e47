package integration

import (
	"io"
	"net"
	"sync"
	"syscall"

	"go.etcd.io/etcd/client/pkg/v3/transport"
)

// network forwards the connections between members, and can partition them. It identifies members by process ID, which
// a Unix domain socket reveals. It needs no knowledge of the peer protocol. Thread-safe.
type network struct {
	lock  sync.Mutex
	cuts  map[pair]bool
	links map[net.Conn]pair
}

// pair holds two process IDs in ascending order.
type pair [2]int

func pairOf(a, b int) pair { return pair{min(a, b), max(a, b)} }

func newNetwork() *network { return &network{cuts: map[pair]bool{}, links: map[net.Conn]pair{}} }

// forward connects the callers of the socket from with the socket to of the process pid, until the result is closed.
func (n *network) forward(from, to string, pid int) (io.Closer, error) {
	listener, err := transport.NewUnixListener(from)
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			caller, err := listener.Accept()
			if err != nil {
				return
			}
			go n.link(caller.(*net.UnixConn), socketDialer(to), pid)
		}
	}()
	return listener, nil
}

func (n *network) link(caller *net.UnixConn, target socketDialer, pid int) {
	defer caller.Close()
	ends := pairOf(processOf(caller), pid)
	callee, err := target.Dial()
	if err != nil {
		return
	}
	n.lock.Lock()
	n.links[caller] = ends
	n.lock.Unlock()
	go n.copy(caller, callee, ends)
	n.copy(callee, caller, ends)
	n.lock.Lock()
	delete(n.links, caller)
	n.lock.Unlock()
}

// copy forwards one direction of a link, and closes to when from ends.
func (n *network) copy(to, from net.Conn, ends pair) {
	defer to.Close()
	buffer := make([]byte, 64<<10)
	for {
		length, err := from.Read(buffer)
		if err == nil && !n.isCut(ends) {
			_, err = to.Write(buffer[:length])
		}
		if err != nil {
			return
		}
	}
}

func (n *network) isCut(ends pair) bool {
	n.lock.Lock()
	defer n.lock.Unlock()
	return n.cuts[ends]
}

// cut discards all data between two processes from now on. Their connections stay open.
func (n *network) cut(a, b int) {
	n.lock.Lock()
	defer n.lock.Unlock()
	n.cuts[pairOf(a, b)] = true
}

// mend undoes cut. It closes the connections, because they have lost data.
func (n *network) mend(a, b int) {
	n.lock.Lock()
	defer n.lock.Unlock()
	delete(n.cuts, pairOf(a, b))
	for connection, ends := range n.links {
		if ends == pairOf(a, b) {
			connection.Close()
		}
	}
}

// processOf returns the ID of the process at the other end of a connection, or 0 if the connection is closed.
func processOf(connection *net.UnixConn) (pid int) {
	if raw, err := connection.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			if credentials, err := syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED); err == nil {
				pid = int(credentials.Pid)
			}
		})
	}
	return pid
}

// socketDialer connects to the Unix domain socket of that name.
type socketDialer string

func (d socketDialer) Dial() (net.Conn, error) { return net.Dial("unix", string(d)) }

func isListening(socket string) bool {
	connection, err := socketDialer(socket).Dial()
	return err == nil && connection.Close() == nil
}
