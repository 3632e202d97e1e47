/*
 * Injects a fault at a chosen file system call of a process and its children. Load it with LD_PRELOAD.
 *
 * FAULT_PATTERN  fnmatch pattern for "CALL PATH", such as "rename /data/member*". The calls are
 *                mkdir, rmdir, unlink, rename (PATH is the target), write and fsync.
 * FAULT_COUNT    the fault is injected just before this matching call, counted from 1 over all threads.
 * FAULT          KILL or TERM: the process gets the signal, and the call never happens.
 *                ENOSPC: from then on, every mkdir and write below FAULT_ROOT fails.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static atomic_long matches;
static atomic_int full;

/* Returns whether the call must fail with ENOSPC, and sets errno if so. */
static int fails(const char *call, const char *path) {
    const char *root = getenv("FAULT_ROOT");
    if (root == NULL || strncmp(path, root, strlen(root)) != 0) return 0;
    char line[PATH_MAX + 16];
    snprintf(line, sizeof line, "%s %s", call, path);
    if (fnmatch(getenv("FAULT_PATTERN"), line, 0) == 0 && ++matches == atol(getenv("FAULT_COUNT"))) {
        const char *fault = getenv("FAULT");
        dprintf(STDERR_FILENO, "injected fault at %s\n", line);
        if (strcmp(fault, "ENOSPC") != 0) {
            kill(getpid(), strcmp(fault, "TERM") == 0 ? SIGTERM : SIGKILL);
            for (;;) pause();
        }
        full = 1;
    }
    if (!full || (strcmp(call, "write") != 0 && strcmp(call, "mkdir") != 0)) return 0;
    if (strcmp(call, "mkdir") == 0 && access(path, F_OK) == 0) return 0; /* EEXIST comes first */
    errno = ENOSPC;
    return 1;
}

static int fails_on(const char *call, int fd) {
    char link[32], path[PATH_MAX];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, sizeof path - 1);
    if (length < 0) return 0;
    path[length] = 0;
    return fails(call, path);
}

#define REAL(name) ((__typeof__(&name)) dlsym(RTLD_NEXT, #name))

int mkdir(const char *path, mode_t mode) { return fails("mkdir", path) ? -1 : REAL(mkdir)(path, mode); }
int rmdir(const char *path) { return fails("rmdir", path) ? -1 : REAL(rmdir)(path); }
int unlink(const char *path) { return fails("unlink", path) ? -1 : REAL(unlink)(path); }
int rename(const char *from, const char *to) { return fails("rename", to) ? -1 : REAL(rename)(from, to); }
int fsync(int fd) { return fails_on("fsync", fd) ? -1 : REAL(fsync)(fd); }
int fdatasync(int fd) { return fails_on("fsync", fd) ? -1 : REAL(fdatasync)(fd); }

ssize_t write(int fd, const void *bytes, size_t count) {
    return fails_on("write", fd) ? -1 : REAL(write)(fd, bytes, count);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t offset) {
    return fails_on("write", fd) ? -1 : REAL(pwrite64)(fd, bytes, count, offset);
}
