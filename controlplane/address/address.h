/* Host names and network addresses, for all code that listens or connects. A name may have
 * several addresses, some of which may be unresponsive or not local, and the resolver may take
 * many seconds. */
#ifndef ADDRESS_ADDRESS_H
#define ADDRESS_ADDRESS_H

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

enum {
    ADDRESSES_MAX = 16,      /* per name; any further ones are ignored */
    ADDRESS_TEXT_BYTES = 96, /* "[address%zone]:port" */
};

struct address {
    struct sockaddr_storage at;
    socklen_t size;
};
struct addresses {
    struct address v[ADDRESSES_MAX]; /* in the resolver's order, without duplicates */
    size_t n;
};

/* Parses "host:port" or "[::1]:port"; returns false if malformed. The host is returned without
 * brackets. */
bool address_split(const char *text, char host[256], int *port);
/* The inverse of address_split. A host that contains colons is put in brackets. */
void address_join(const char *host, int port, char *out, size_t out_size);

/* Resolves a host, blocking on the resolver. "*" means all local addresses. Returns
 * ERR_UNAVAILABLE if the name cannot be resolved now; the message contains only the reason. */
int address_find(const char *host, int port, struct addresses *out, struct err *err);
/* Like address_find for a numeric host, without blocking. Returns false if the host is a name. */
bool address_number(const char *host, int port, struct addresses *out);

/* Returns the index of a in the list, or l->n if it is absent. */
size_t addresses_find(const struct addresses *l, const struct address *a);
/* Moves a to the front, if it is in the list, so that an address that worked is tried first. */
void addresses_prefer(struct addresses *l, const struct address *a);

int address_port(const struct address *a);
void address_set_port(struct address *a, int port);
bool address_is_loopback(const struct address *a);
bool address_is_same(const struct address *a, const struct address *b);
/* "127.0.0.1:9092", "[::1]:9092". */
void address_text(const struct address *a, char out[ADDRESS_TEXT_BYTES]);

/* ---- Listening ---- */

struct address_doors {
    int fd[ADDRESSES_MAX]; /* non-blocking listening sockets */
    size_t n;
    int port;
};
/* Listens on all the addresses with the same port (0: any free port). An address that is not
 * local, or whose family is unsupported, is skipped as long as another one works. Returns
 * ERR_UNAVAILABLE if an address is in use or none is available yet, and ERR_IO if listening is
 * not permitted. The message contains only the reason. */
int address_listen(const struct addresses *at, int backlog, struct address_doors *out,
                   struct err *err);
void address_close(struct address_doors *d);
/* Returns the connection limit for a listener that wants up to `most`. It is capped at a
 * fraction of the process's descriptor limit, to leave descriptors for files. Intended for
 * listeners with few connections. */
unsigned address_doors_share(unsigned most);
unsigned address_share_of(uint64_t descriptors, unsigned most);

/* ---- Asynchronous lookup ---- */

struct address_search;
/* Starts a lookup on its own thread, so that an unresponsive resolver for one name delays
 * neither other names nor shutdown. That thread calls wake once when the lookup ends, but never
 * after address_search_drop. Returns NULL if the thread could not be started. */
struct address_search *address_search_start(const char *host, int port, void (*wake)(void *arg),
                                            void *arg);
bool address_search_ended(struct address_search *s);
/* Returns the result of a finished lookup, as address_find does, and frees s. A successful
 * result is cached. */
int address_search_take(struct address_search *s, struct addresses *out, struct err *err);
/* Abandons the lookup, whether or not it has finished. */
void address_search_drop(struct address_search *s);

/* Fallback addresses for a name that cannot be resolved: its last result, or the address from
 * which its host contacted us. The cache is process-wide, because all listeners of a node share
 * one name. address_recall returns false if nothing is cached. */
void address_remember(const char *host, const struct addresses *found);
bool address_recall(const char *host, int port, struct addresses *out);

#endif
