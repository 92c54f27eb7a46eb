/* Preloaded into a node. FAULT_CLOCK: by how many seconds its clock of the day is ahead, or a file
 * that has them as eight bytes and may change. And it
 * makes the next syncs or writes of files whose path holds a word fail, once a trigger file exists.
 * FAULT_TRIGGER names it; its text is "<call> <word> <errno>", for example "fdatasync journal 5".
 * FAULT_SYNC_US: by how much each fdatasync takes longer. FAULT_HIDDEN: a path that fopen does not
 * find. FAULT_STALL names a file with eight bytes, a time of CLOCK_MONOTONIC in milliseconds: every
 * write and sync of a regular file waits until then. FAULT_FREE_BYTES: the free space that every
 * volume reports. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *stall_until_ms;

__attribute__((constructor)) static void map_stall(void)
{
    const char *path = getenv("FAULT_STALL");
    int fd = path ? open(path, O_RDONLY) : -1;
    if (fd < 0)
        return;
    void *file = mmap(0, sizeof *stall_until_ms, PROT_READ, MAP_SHARED, fd, 0);
    stall_until_ms = file == MAP_FAILED ? NULL : file;
    close(fd);
}

static void stall(int fd)
{
    struct timespec now;
    struct stat st;
    while (stall_until_ms && clock_gettime(CLOCK_MONOTONIC, &now) == 0 &&
           now.tv_sec * 1000 + now.tv_nsec / 1000000 < *stall_until_ms && fstat(fd, &st) == 0 &&
           (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode)))
        usleep(20000);
}

#define STALLED(type, name, parameters, arguments)                                                 \
    type name parameters                                                                           \
    {                                                                                              \
        static __typeof__(name) *real;                                                             \
        if (!real)                                                                                 \
            *(void **)&real = dlsym(RTLD_NEXT, #name);                                             \
        stall(fd);                                                                                 \
        return real arguments;                                                                     \
    }

STALLED(int, fsync, (int fd), (fd))
STALLED(ssize_t, write, (int fd, const void *p, size_t n), (fd, p, n))
STALLED(ssize_t, pwrite, (int fd, const void *p, size_t n, off_t at), (fd, p, n, at))

static int due(const char *call, int fd)
{
    stall(fd);
    const char *path = getenv("FAULT_TRIGGER");
    FILE *f = path ? fopen(path, "r") : NULL;
    char name[32], word[64], link[64], target[4096];
    int code = 0;
    if (!f)
        return 0;
    int n = fscanf(f, "%31s %63s %d", name, word, &code);
    fclose(f);
    if (n != 3 || strcmp(name, call))
        return 0;
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t got = readlink(link, target, sizeof target - 1);
    if (got < 0)
        return 0;
    target[got] = 0;
    return strstr(target, word) ? code : 0;
}

static const volatile int64_t *ahead_s(void)
{
    static int64_t fixed;
    static const volatile int64_t *from;
    const char *text = getenv("FAULT_CLOCK");
    if (from || !text)
        return from;
    int fd = *text == '/' ? open(text, O_RDONLY) : -1;
    void *file = fd < 0 ? MAP_FAILED : mmap(0, sizeof fixed, PROT_READ, MAP_SHARED, fd, 0);
    fixed = atol(text);
    return from = file == MAP_FAILED ? &fixed : file;
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
    static int (*real)(clockid_t, struct timespec *);
    if (!real)
        *(void **)&real = dlsym(RTLD_NEXT, "clock_gettime");
    int rc = real(clock, now);
    if (clock == CLOCK_REALTIME && ahead_s())
        now->tv_sec += *ahead_s();
    return rc;
}

time_t time(time_t *out) /* OpenSSL's */
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (out)
        *out = now.tv_sec;
    return now.tv_sec;
}

int fdatasync(int fd)
{
    static int (*real)(int);
    int code = due("fdatasync", fd);
    if (!real)
        *(void **)&real = dlsym(RTLD_NEXT, "fdatasync");
    const char *longer_us = getenv("FAULT_SYNC_US");
    if (longer_us)
        usleep((useconds_t)atol(longer_us));
    if (!code)
        return real(fd);
    errno = code;
    return -1;
}

int sync_file_range(int fd, off64_t offset, off64_t n, unsigned flags)
{
    static int (*real)(int, off64_t, off64_t, unsigned);
    int code = due("sync_file_range", fd);
    if (!real)
        *(void **)&real = dlsym(RTLD_NEXT, "sync_file_range");
    if (!code)
        return real(fd, offset, n, flags);
    errno = code;
    return -1;
}

ssize_t pwritev(int fd, const struct iovec *iov, int n, off_t offset)
{
    static ssize_t (*real)(int, const struct iovec *, int, off_t);
    int code = due("pwritev", fd);
    if (!real)
        *(void **)&real = dlsym(RTLD_NEXT, "pwritev");
    if (!code)
        return real(fd, iov, n, offset);
    errno = code;
    return -1;
}

FILE *fopen(const char *path, const char *mode)
{
    static FILE *(*real)(const char *, const char *);
    const char *hidden = getenv("FAULT_HIDDEN");
    if (!real)
        *(void **)&real = dlsym(RTLD_NEXT, "fopen");
    if (!hidden || strcmp(path, hidden))
        return real(path, mode);
    errno = ENOENT;
    return NULL;
}

int fstatvfs(int fd, struct statvfs *out)
{
    static int (*real)(int, struct statvfs *);
    const char *free_bytes = getenv("FAULT_FREE_BYTES");
    if (!real)
        *(void **)&real = dlsym(RTLD_NEXT, "fstatvfs");
    int rc = real(fd, out);
    if (rc == 0 && free_bytes)
        out->f_bfree = out->f_bavail = strtoull(free_bytes, NULL, 10) / out->f_frsize;
    return rc;
}
