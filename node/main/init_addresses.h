/* The lists of nodes that `writ init` takes. */
#ifndef MAIN_INIT_ADDRESSES_H
#define MAIN_INIT_ADDRESSES_H

#include "base/err.h"
#include "link/identity.h"

enum { INIT_HOST_BYTES = 256, INIT_PEER_PORT = 9292 };

/* "1@host:port,2@host:port": fills voter[*n], at most LINK_VOTERS_MAX. */
int init_voters(const char *text, struct link_voter voter[LINK_VOTERS_MAX], size_t *n,
                struct err *err);
/* Appends a name or an address to list[*n], as it is written before a port, such as [::1]. */
int init_add_host(const char *text, char list[LINK_VOTERS_MAX][INIT_HOST_BYTES], size_t *n,
                  struct err *err);
/* "a,b,::1": fills host[*n] in that way. */
int init_hosts(const char *list, char host[LINK_VOTERS_MAX][INIT_HOST_BYTES], size_t *n,
               struct err *err);

#endif
