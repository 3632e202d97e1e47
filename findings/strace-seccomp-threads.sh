#!/usr/bin/env bash
# With --seccomp-bpf, strace is meant to stop a process only at the system calls that are traced. That holds for the
# main thread. strace 7.2 and 6.1 stop every other thread twice at each system call, until that thread has made a traced
# call once.
#
# Injecting a delay into fsync this way therefore slows a server whose network threads never call fsync, such as a JVM,
# far more than a Go server, whose goroutines move between threads. A comparison of the two is biased.
#
# Workaround: delay the calls from a seccomp user notification listener (seccomp_unotify(2)).
#
# Requires micromamba and a C compiler. Exits with 0 if strace still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

micromamba create -q -y -p ./env -c conda-forge strace=7.2 >/dev/null
cc -pthread -x c -o probe - <<'END'
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

// Each ptrace stop is a voluntary context switch.
static void report(const char *when) {
  struct rusage before, after;
  getrusage(RUSAGE_THREAD, &before);
  for (int i = 0; i < 1000; i++) getppid();
  getrusage(RUSAGE_THREAD, &after);
  printf("%s: %ld stops per call\n", when, (after.ru_nvcsw - before.ru_nvcsw + 500) / 1000);
}

static void *run(void *file) {
  report("second thread");
  fsync(fileno(file));
  report("second thread after fsync");
  return NULL;
}

int main(void) {
  report("main thread");
  pthread_t thread;
  pthread_create(&thread, NULL, run, tmpfile());
  return pthread_join(thread, NULL);
}
END
env/bin/strace -f --seccomp-bpf -qq -o /dev/null -e trace=fsync ./probe | tee out.txt

# Observed:
#   main thread: 0 stops per call
#   second thread: 2 stops per call
#   second thread after fsync: 0 stops per call
grep -qx 'main thread: 0 stops per call' out.txt
grep -qx 'second thread: 2 stops per call' out.txt
grep -qx 'second thread after fsync: 0 stops per call' out.txt
