/* The file descriptors that remain for clients' sockets, shared by Kafka clients and HTTP clients.
 * Each kind has a reserve, and the rest goes to the connections that come first. The counts are
 * those of the process, and any thread may use them. */
#ifndef ADDRESS_SOCKETS_H
#define ADDRESS_SOCKETS_H

#include <stdbool.h>
#include <stdint.h>

enum sockets_use {
    SOCKETS_KAFKA,
    SOCKETS_HTTP,
    /* Counts as SOCKETS_HTTP, but may exceed the total a little, so that operators can still reach
     * a full node. The admin listener's own share of the descriptors covers the excess. */
    SOCKETS_ADMIN,
};

enum { SOCKETS_HTTP_LEAST = 96 }; /* always available, however low the limit is */

/* Call before any thread accepts connections. Until then there is no limit. */
void sockets_share(uint64_t total, uint64_t kafka_reserve, uint64_t http_reserve);
/* The descriptors that new connections of this kind may still take. */
int64_t sockets_spare(enum sockets_use use);
/* Whether a new connection may take `n` descriptors. If not, logs why and what to do. */
bool sockets_admit(enum sockets_use use, unsigned n);
void sockets_count(enum sockets_use use, int delta);

#endif
