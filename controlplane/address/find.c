#include "address/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

/* Skips duplicates, which a hosts file may contain. */
static void add(struct addresses *out, const struct addrinfo *ai)
{
    struct address a = {.size = ai->ai_addrlen};
    if (ai->ai_addrlen > sizeof a.at || (ai->ai_family != AF_INET && ai->ai_family != AF_INET6))
        return;
    memcpy(&a.at, ai->ai_addr, ai->ai_addrlen);
    if (addresses_find(out, &a) == out->n && out->n < ADDRESSES_MAX)
        out->v[out->n++] = a;
}

static int find(const char *host, int port, int flags, struct addresses *out)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags}, *list = NULL;
    char service[12];
    out->n = 0;
    (void)snprintf(service, sizeof service, "%d", port);
    int rc = getaddrinfo(strcmp(host, "*") != 0 ? host : NULL, service, &hints, &list);
    for (const struct addrinfo *ai = rc ? NULL : list; ai; ai = ai->ai_next)
        add(out, ai);
    if (!rc)
        freeaddrinfo(list);
    return rc || out->n ? rc : EAI_NONAME;
}

int address_find(const char *host, int port, struct addresses *out, struct err *err)
{
    int rc = find(host, port, AI_PASSIVE, out);
    if (!rc)
        return 0;
    return err_set(err, ERR_UNAVAILABLE, "%s",
                   rc == EAI_SYSTEM ? strerror(errno) : gai_strerror(rc));
}

bool address_number(const char *host, int port, struct addresses *out)
{
    return find(host, port, AI_PASSIVE | AI_NUMERICHOST, out) == 0;
}

size_t addresses_find(const struct addresses *l, const struct address *a)
{
    size_t i = 0;
    while (i < l->n && !address_is_same(&l->v[i], a))
        i++;
    return i;
}

void addresses_prefer(struct addresses *l, const struct address *a)
{
    size_t i = addresses_find(l, a);
    if (i == l->n)
        return;
    struct address first = l->v[i];
    memmove(&l->v[1], &l->v[0], i * sizeof *l->v);
    l->v[0] = first;
}

int address_port(const struct address *a)
{
    return ntohs(a->at.ss_family == AF_INET6 ? ((const struct sockaddr_in6 *)&a->at)->sin6_port
                                             : ((const struct sockaddr_in *)&a->at)->sin_port);
}

void address_set_port(struct address *a, int port)
{
    if (a->at.ss_family == AF_INET6)
        ((struct sockaddr_in6 *)&a->at)->sin6_port = htons((uint16_t)port);
    else
        ((struct sockaddr_in *)&a->at)->sin_port = htons((uint16_t)port);
}

bool address_is_loopback(const struct address *a)
{
    if (a->at.ss_family == AF_INET6)
        return IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)&a->at)->sin6_addr);
    return ntohl(((const struct sockaddr_in *)&a->at)->sin_addr.s_addr) >> 24 == 127;
}

bool address_is_same(const struct address *a, const struct address *b)
{
    if (a->at.ss_family != b->at.ss_family || address_port(a) != address_port(b))
        return false;
    if (a->at.ss_family == AF_INET)
        return ((const struct sockaddr_in *)&a->at)->sin_addr.s_addr ==
               ((const struct sockaddr_in *)&b->at)->sin_addr.s_addr;
    const struct sockaddr_in6 *x = (const struct sockaddr_in6 *)&a->at;
    const struct sockaddr_in6 *y = (const struct sockaddr_in6 *)&b->at;
    return IN6_ARE_ADDR_EQUAL(&x->sin6_addr, &y->sin6_addr) && x->sin6_scope_id == y->sin6_scope_id;
}

void address_text(const struct address *a, char out[ADDRESS_TEXT_BYTES])
{
    char host[ADDRESS_TEXT_BYTES - 10] = "?";
    (void)getnameinfo((const struct sockaddr *)&a->at, a->size, host, sizeof host, NULL, 0,
                      NI_NUMERICHOST);
    address_join(host, address_port(a), out, ADDRESS_TEXT_BYTES);
}
