#include "os/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

/* The C library has these, but only libcap's header declares them. */
int capget(cap_user_header_t header, cap_user_data_t data);
int capset(cap_user_header_t header, cap_user_data_t data);

static bool find_owner(const char *directory, const char *file, struct stat *out)
{
    int fd = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool found = fstatat(fd, file, out, 0) == 0 || (errno == ENOENT && fstat(fd, out) == 0);
    (void)close(fd);
    return found;
}

void owner_adopt(const char *directory, const char *file)
{
    const uint32_t needed =
        1U << CAP_SETUID | 1U << CAP_SETGID | 1U << CAP_DAC_OVERRIDE | 1U << CAP_FOWNER;
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct held[_LINUX_CAPABILITY_U32S_3] = {{0}};
    struct stat owner;
    if (geteuid() != 0 || !find_owner(directory, file, &owner) || owner.st_uid == 0 ||
        capget(&header, held) != 0 || (held[0].effective & needed) != needed)
        return;
    (void)setfsgid(owner.st_gid);
    (void)setfsuid(owner.st_uid);
    /* setfsuid has cleared the effective capabilities for files (capabilities(7)). */
    if (capset(&header, held) == 0)
        return;
    (void)setfsuid(0);
    (void)setfsgid(getegid());
}
