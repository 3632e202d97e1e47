package main

import (
	"log"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"benchmarks/internal/link"
	"benchmarks/internal/must"
)

// The layouts of struct seccomp_notif and struct seccomp_notif_resp; see seccomp_unotify(2).
type notification struct {
	id uint64
	_  [72]byte
}

type response struct {
	id    uint64
	_     [12]byte
	flags uint32
}

// delaySyncs delays each fsync and fdatasync of the processes that the calling thread starts from now on. Other system
// calls run at full speed, which is not so under strace (findings/strace-seccomp-threads.sh).
func delaySyncs(delay *link.Delay) {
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
		log.Fatalf("cannot delay fsync: seccomp: %v; use Linux 5.5 or later", errno)
	}
	// An error means that a signal has interrupted the call, which is then repeated.
	go func() {
		for {
			var call notification
			if _, _, errno := unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call))); errno != 0 {
				continue
			}
			due := time.Now().Add(delay.Get())
			go func() {
				link.SleepUntil(due)
				proceed := response{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
				_, _, _ = unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&proceed)))
			}()
		}
	}()
}
