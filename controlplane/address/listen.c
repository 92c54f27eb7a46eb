#include "address/address.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    FREE_PORT_TRIES = 32, /* a port that is free at one address may be in use at another */
    DESCRIPTORS_AMPLE = 8192,
    DESCRIPTORS_PART = 16,
    DESCRIPTORS_LEAST = 8,
};

unsigned address_share_of(uint64_t descriptors, unsigned most)
{
    uint64_t part = descriptors / DESCRIPTORS_PART;
    part = part > DESCRIPTORS_LEAST ? part : DESCRIPTORS_LEAST;
    return descriptors >= DESCRIPTORS_AMPLE || part > most ? most : (unsigned)part;
}

unsigned address_doors_share(unsigned most)
{
    struct rlimit r;
    return getrlimit(RLIMIT_NOFILE, &r) < 0 ? most : address_share_of(r.rlim_cur, most);
}

void address_close(struct address_doors *d)
{
    while (d->n)
        (void)close(d->fd[--d->n]);
}

/* only_v6: the IPv4 addresses have sockets of their own. */
static int open_door(const struct address *a, bool only_v6, int backlog)
{
    int fd = socket(a->at.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), on = 1;
    if (fd < 0)
        return -1;
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (only_v6 && a->at.ss_family == AF_INET6)
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
    if (bind(fd, (const struct sockaddr *)&a->at, a->size) == 0 && listen(fd, backlog) == 0)
        return fd;
    int saved = errno;
    (void)close(fd);
    errno = saved;
    return -1;
}

static int port_of(int fd)
{
    struct address a = {.size = sizeof a.at};
    return getsockname(fd, (struct sockaddr *)&a.at, &a.size) == 0 ? address_port(&a) : 0;
}

static bool is_elsewhere(int error)
{
    return error == EADDRNOTAVAIL || error == EAFNOSUPPORT;
}

/* Returns 0, or the errno of the failure, in which case no socket is left open. */
static int open_all(const struct addresses *at, int backlog, struct address_doors *out)
{
    bool both = false;
    int missing = EADDRNOTAVAIL;
    *out = (struct address_doors){.port = at->n ? address_port(&at->v[0]) : 0};
    for (size_t i = 0; i < at->n; i++)
        both = both || at->v[i].at.ss_family != at->v[0].at.ss_family;
    for (size_t i = 0; i < at->n; i++) {
        struct address a = at->v[i];
        address_set_port(&a, out->port);
        int fd = open_door(&a, both, backlog), error = errno;
        if (fd >= 0) {
            out->fd[out->n++] = fd;
            out->port = port_of(fd);
        } else if (is_elsewhere(error)) {
            missing = error;
        } else {
            address_close(out);
            return error;
        }
    }
    return out->n ? 0 : missing;
}

int address_listen(const struct addresses *at, int backlog, struct address_doors *out,
                   struct err *err)
{
    bool any_port = at->n > 0 && address_port(&at->v[0]) == 0;
    int error = open_all(at, backlog, out);
    for (int i = 0; any_port && error == EADDRINUSE && i < FREE_PORT_TRIES; i++)
        error = open_all(at, backlog, out);
    if (!error)
        return 0;
    return err_set(err, error == EADDRINUSE || is_elsewhere(error) ? ERR_UNAVAILABLE : ERR_IO, "%s",
                   strerror(error));
}
