/* Resolves a peer's host name. A lookup may take many seconds, and some addresses may not
 * respond, so lookups and connection attempts run independently: the addresses from the last
 * lookup are tried in turn while the next lookup is in progress. */
#include "link/internal.h"

#include "base/codec.h"

#include <netinet/in.h>
#include <stdio.h>

/* Returns the port. */
static int host_of(const struct peer *p, char host[LINK_ADDRESS_MAX + 1])
{
    int port = 0;
    (void)address_split(p->address, host, &port); /* validated when it was set */
    return port;
}

static void on_answer(void *arg)
{
    struct link *l = arg;
    uv_async_send(&l->async);
}

static void search(struct peer *p)
{
    char host[LINK_ADDRESS_MAX + 1];
    int port = host_of(p, host);
    p->search_at_ms = link_now(p->l) + LINK_SEARCH_MS;
    p->search = address_search_start(host, port, on_answer, p->l);
}

void where_end(struct peer *p)
{
    if (p->search)
        address_search_drop(p->search);
    p->search = NULL;
}

void where_begin(struct peer *p)
{
    char host[LINK_ADDRESS_MAX + 1];
    int port = host_of(p, host);
    where_end(p);
    *p->search_why = 0;
    p->search_at_ms = address_number(host, port, &p->found) ? INT64_MAX : 0;
}

const struct address *where_next(struct lane *lane)
{
    struct peer *p = lane->peer;
    char host[LINK_ADDRESS_MAX + 1];
    if (!p->search && link_now(p->l) >= p->search_at_ms)
        search(p);
    if (!p->found.n) {
        int port = host_of(p, host);
        (void)address_recall(host, port, &p->found);
    }
    return p->found.n ? &p->found.v[lane->attempts % p->found.n] : NULL;
}

bool where_more(const struct lane *lane)
{
    size_t n = lane->peer->found.n;
    return n > 1 && lane->attempts % n != 0;
}

void where_heard(struct peer *p, nng_stream *from)
{
    char host[LINK_ADDRESS_MAX + 1];
    nng_sockaddr a;
    if (p->found.n || nng_stream_get_addr(from, NNG_OPT_REMADDR, &a) != 0)
        return;
    struct address *out = &p->found.v[0];
    *out = (struct address){0};
    if (a.s_family == NNG_AF_INET) {
        struct sockaddr_in *v4 = (struct sockaddr_in *)&out->at;
        v4->sin_family = AF_INET;
        memcpy(&v4->sin_addr, &a.s_in.sa_addr, sizeof v4->sin_addr);
        out->size = sizeof *v4;
    } else if (a.s_family == NNG_AF_INET6) {
        struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)&out->at;
        v6->sin6_family = AF_INET6;
        memcpy(&v6->sin6_addr, a.s_in6.sa_addr, sizeof v6->sin6_addr);
        out->size = sizeof *v6;
    } else {
        return;
    }
    address_set_port(out, host_of(p, host));
    p->found.n = 1;
    address_remember(host, &p->found); /* its other listeners use the same host name */
}

bool where_take(struct peer *p, bool *first)
{
    struct addresses before = p->found;
    if (!p->search || !address_search_ended(p->search))
        return false;
    struct err err;
    int rc = address_search_take(p->search, &p->found, &err);
    p->search = NULL;
    snprintf(p->search_why, sizeof p->search_why, "%s", rc ? err.msg : "");
    if (rc)
        return false; /* keep the previous addresses */
    if (before.n)
        addresses_prefer(&p->found, &before.v[0]);
    *first = before.n == 0;
    return true;
}
