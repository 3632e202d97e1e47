package delay

import (
	"log"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"benchmarks/internal/must"
)

// notification has the layout of struct seccomp_notif; see seccomp_unotify(2).
type notification struct {
	id uint64
	_  [72]byte
}

// response has the layout of struct seccomp_notif_resp.
type response struct {
	id    uint64
	_     [12]byte
	flags uint32
}

// AddToSyncs delays each fsync and fdatasync of the processes that the calling thread starts from now on. Other system
// calls run at full speed, which is not so under strace 6.1 or 7.2: even with --seccomp-bpf, it stops each thread
// but the main one at every system call, until that thread has made a traced call.
func (d *Delay) AddToSyncs() {
	const jumpIfEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // The number of the system call.
		{Code: jumpIfEqual, K: unix.SYS_FSYNC, Jt: 2},
		{Code: jumpIfEqual, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	must.Succeed(unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
	// Without SPEC_ALLOW, some kernels enable speculation mitigations that slow the whole process.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		log.Fatalf("cannot delay fsync: seccomp: %v; use Linux 5.8 or later", errno)
	}
	go d.holdSyncs(int(listener))
}

// holdSyncs lets each intercepted call proceed after the delay. It returns when no process uses the filter any more.
func (d *Delay) holdSyncs(listener int) {
	var held sync.WaitGroup
	for awaitCall(listener) {
		var call notification
		if !ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&call)) {
			continue
		}
		due := time.Now().Add(d.Get())
		held.Go(func() {
			sleepUntil(due)
			proceed := response{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
			ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&proceed))
		})
	}
	held.Wait()
	must.Succeed(unix.Close(listener))
}

// awaitCall blocks until a call is intercepted. It returns false if all processes with the filter have exited.
func awaitCall(listener int) bool {
	descriptors := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}
	for {
		if _, err := unix.Poll(descriptors, -1); err != unix.EINTR {
			must.Succeed(err)
		}
		switch events := descriptors[0].Revents; {
		case events&unix.POLLHUP != 0:
			return false
		case events&unix.POLLIN != 0:
			return true
		}
	}
}

// ioctl reports whether a request has succeeded. It fails if a signal has interrupted the intercepted call, which the
// process then repeats.
func ioctl(listener int, request uintptr, argument unsafe.Pointer) bool {
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(listener), request, uintptr(argument))
	return errno == 0
}
