/*
 * disk-faults DIRECTORY PROGRAM [ARGUMENT...]
 *
 * Runs a program, under the same process ID, and injects faults into its fsync and fdatasync calls for as long as one of
 * these files exists in DIRECTORY:
 *
 * stall  the calls block
 * slow   the calls are served one at a time, and each takes SLOW_MILLIS longer
 * fail   the calls fail with EIO
 * full   pwrite and fallocate fail with ENOSPC instead, as on a full copy-on-write file system
 *
 * Each affected call appends a byte to the file. The calls are intercepted with seccomp_unotify(2), which, unlike
 * LD_PRELOAD, also works for Go programs. It needs Linux 5.5, but no privileges.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SLOW_MILLIS = 100, POLL_MILLIS = 10 };

/* Returns a descriptor that receives the calls of this process and its descendants. */
static int intercept_calls(void) {
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_pwrite64, 4, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fallocate, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
    };
    struct sock_fprog program = {sizeof filter / sizeof *filter, filter};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                   SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program);
}

/* Returns whether a fault is active, and counts the call if so. */
static int injects(const char *fault) {
    int file = open(fault, O_WRONLY | O_APPEND);
    if (file < 0) return 0;
    int counted = write(file, ".", 1) == 1;
    close(file);
    return counted;
}

/* Serves the sync calls in a pipe until the process exits. */
static void serve_syncs(int calls, int process, int queue) {
    struct pollfd events[] = {{process, POLLIN, 0}};
    struct seccomp_notif call;
    while (read(queue, &call, sizeof call) == sizeof call) {
        if (ioctl(calls, SECCOMP_IOCTL_NOTIF_ID_VALID, &call.id) != 0) continue;
        if (injects("stall")) {
            while (access("stall", F_OK) == 0 && poll(events, 1, POLL_MILLIS) == 0) continue;
        }
        if (injects("slow")) poll(events, 1, SLOW_MILLIS);
        struct seccomp_notif_resp result = {.id = call.id};
        if (injects("fail")) result.error = -EIO;
        else result.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
        ioctl(calls, SECCOMP_IOCTL_NOTIF_SEND, &result);
    }
}

/* Serves writes until the process exits. A child serves the sync calls, so that they delay no write. */
static void supervise(int calls, int process) {
    int queue[2];
    if (pipe(queue) != 0) err(1, "pipe");
    if (fork() == 0) {
        close(queue[1]);
        serve_syncs(calls, process, queue[0]);
        return;
    }
    struct pollfd events[] = {{process, POLLIN, 0}, {calls, POLLIN, 0}};
    while (poll(events, 2, -1) > 0 && events[0].revents == 0) {
        struct seccomp_notif call = {0};
        /* The ioctls fail if a signal has interrupted the call, which is then restarted. */
        if (ioctl(calls, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) continue;
        if (call.data.nr == SYS_fsync || call.data.nr == SYS_fdatasync) {
            if (write(queue[1], &call, sizeof call) != sizeof call) err(1, "write");
            continue;
        }
        struct seccomp_notif_resp result = {.id = call.id};
        if (injects("full")) result.error = -ENOSPC;
        else result.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
        ioctl(calls, SECCOMP_IOCTL_NOTIF_SEND, &result);
    }
}

int main(int count, char **arguments) {
    if (count < 3) errx(2, "usage: disk-faults DIRECTORY PROGRAM [ARGUMENT...]");
    /* Both descriptors are closed on exec. */
    int process = syscall(SYS_pidfd_open, getpid(), 0);
    int calls = intercept_calls();
    if (process < 0 || calls < 0) err(1, "cannot intercept system calls; Linux 5.5 or later is required");
    /* Forks twice, so that the supervisor is not a child of the program. */
    if (fork() == 0) {
        if (chdir(arguments[1]) != 0) err(1, "%s", arguments[1]);
        if (fork() == 0) supervise(calls, process);
        _exit(0);
    }
    wait(NULL);
    execv(arguments[2], arguments + 2);
    err(1, "%s", arguments[2]);
}
