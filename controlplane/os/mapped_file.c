#include "os/mapped_file.h"

#include "base/check.h"
#include "base/minmax.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

static struct {
    uint8_t *start; /* NULL: no file is open */
    size_t size_bytes, page_bytes;
    atomic_size_t unreadable_bytes;
    struct sigaction previous;
} mapping;

/* The access is repeated when this returns. Any other SIGBUS goes to the previous handler. */
static void replace_page(int number, siginfo_t *info, void *context)
{
    (void)context;
    int saved_errno = errno;
    size_t at = (uintptr_t)info->si_addr - (uintptr_t)mapping.start;
    size_t page_at = at - at % mapping.page_bytes;
    bool is_fault = info->si_code > 0; /* a signal that a process has sent has no address */
    if (is_fault && at < mapping.size_bytes &&
        mmap(mapping.start + page_at, mapping.page_bytes, PROT_READ,
             MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) != MAP_FAILED) {
        mapping.unreadable_bytes += min_u64(mapping.page_bytes, mapping.size_bytes - page_at);
    } else {
        (void)sigaction(number, &mapping.previous, NULL);
        (void)raise(number);
    }
    errno = saved_errno;
}

static int map(int fd, const char *path, struct err *err)
{
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_set(err, ERR_IO, "cannot read %s: %s", path, strerror(errno));
    if (st.st_size == 0)
        return err_set(err, ERR_INVALID, "%s is empty", path);
    void *start = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (start == MAP_FAILED)
        return err_set(err, ERR_IO, "cannot read %s: %s", path, strerror(errno));
    mapping.start = start;
    mapping.size_bytes = (size_t)st.st_size;
    return 0;
}

int mapped_file_open(const char *path, struct slice *contents, struct err *err)
{
    const struct sigaction action = {.sa_sigaction = replace_page, .sa_flags = SA_SIGINFO};
    ASSERT(!mapping.start);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    int rc = map(fd, path, err);
    if (fd >= 0)
        (void)close(fd);
    if (rc != 0)
        return rc;
    mapping.page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    (void)sigaction(SIGBUS, &action, &mapping.previous);
    *contents = slice_of(mapping.start, mapping.size_bytes);
    return 0;
}

size_t mapped_file_unreadable_bytes(void)
{
    return mapping.unreadable_bytes;
}

void mapped_file_close(void)
{
    ASSERT(mapping.start);
    (void)sigaction(SIGBUS, &mapping.previous, NULL);
    (void)munmap(mapping.start, mapping.size_bytes);
    mapping.start = NULL;
    mapping.unreadable_bytes = 0;
}
