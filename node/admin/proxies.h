/* The client's address behind the reverse proxies that the setting trusted-proxies names. */
#ifndef ADMIN_PROXIES_H
#define ADMIN_PROXIES_H

#include "base/err.h"
#include "policy/access/caller.h"
#include "policy/access/host.h"

struct http_request;

enum { PROXIES_MAX = 128 };

struct proxies {
    struct host range[PROXIES_MAX];
    size_t n;
};

/* Addresses and CIDR ranges, separated by commas or white space. The text is borrowed for the life
 * of *out; NULL is an empty list. ERR_INVALID names the entry that is neither. */
int proxies_parse(const char *text, struct proxies *out, struct err *err);

/* Sets the caller's address. Each proxy appends the address of its own client to X-Forwarded-For,
 * so the list is read from its end for as long as the sender of an entry is a trusted proxy. What
 * precedes that was written by the client and is ignored. */
void proxies_set_address(const struct proxies *p, const struct http_request *req, struct caller *c);

#endif
