/* Which APIs the broker speaks and in which versions: the table in wire/api.def. */
#ifndef WIRE_API_H
#define WIRE_API_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum wire_api_key {
#define API(key, NAME, ...) WIRE_##NAME = (key),
#include "wire/api.def"
    WIRE_API_KEYS /* one more than the last */
};

/* Writ's own request between nodes (broker/peer_call.h). It is far above Kafka's keys, and is
 * neither advertised nor served to clients. */
enum { WIRE_PEER_CALL = 10000 };

struct wire_api {
    int16_t key;
    const char *name;     /* "Produce" */
    int16_t first, last;  /* advertised in ApiVersions */
    int16_t served_first; /* versions from here to last are answered, others get error 35 */
    int16_t codec_first, codec_last;
    int16_t flexible_first; /* compact lengths and tagged fields from here */
};

/* All of them, in the order of their keys. */
extern const struct wire_api wire_api[];
extern const size_t wire_apis_n;

const struct wire_api *wire_api_find(int16_t key); /* NULL: unknown */
bool wire_api_serves(int16_t key, int16_t version);
bool wire_api_codec_has(int16_t key, int16_t version);
bool wire_api_is_flexible(int16_t key, int16_t version); /* false for unknown ones */

#endif
