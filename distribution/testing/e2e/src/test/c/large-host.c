// For LD_PRELOAD: makes a process see 256 CPUs and 1 TiB of memory.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <sched.h>
#include <unistd.h>

enum { CPUS = 256 };

int sched_getaffinity(pid_t pid, size_t size, cpu_set_t *set) {
  CPU_ZERO_S(size, set);
  for (int i = 0; i < CPUS; i++) CPU_SET_S(i, size, set);
  return 0;
}

long sysconf(int name) {
  if (name == _SC_NPROCESSORS_CONF || name == _SC_NPROCESSORS_ONLN) return CPUS;
  if (name == _SC_PHYS_PAGES) return (1L << 40) / getpagesize();
  return ((long (*)(int))dlsym(RTLD_NEXT, "sysconf"))(name);
}
