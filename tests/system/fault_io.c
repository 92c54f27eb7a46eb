/* Preloaded into a node. FAULT_CLOCK: by how many seconds its clock of the day is ahead, or a file
 * that has them as eight bytes and may change. And it
 * makes the next syncs or writes of files whose path holds a word fail, once a trigger file exists.
 * FAULT_TRIGGER names it; its text is "<call> <word> <errno>", for example "fdatasync journal 5".
 * FAULT_SYNC_US: by how much each fdatasync takes longer. FAULT_HIDDEN: a path that fopen does not
 * find. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static int due(const char *call, int fd)
{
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
