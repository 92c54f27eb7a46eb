/* Which APIs the broker speaks and in which versions: the table in wire/api.def. */
#ifndef WIRE_API_H
#define WIRE_API_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum wire_api_key {
#define API(key, NAME, ...) WIRE_##NAME = (key),
#include "wire/api.def"
};

/* Writ's own request between nodes (broker/peer_call.h). It is far above Kafka's keys, and is
 * neither advertised nor served to clients. */
enum { WIRE_PEER_CALL = 10000 };

/* Tables with a row for each API are indexed by slot: Kafka's keys are their own slots, and the
 * private keys above WIRE_PEER_CALL follow. */
enum { WIRE_PRIVATE_SLOT = 100, WIRE_API_SLOTS = 110 };
#define WIRE_SLOT(key) ((key) < WIRE_PEER_CALL ? (key) : (key)-WIRE_PEER_CALL + WIRE_PRIVATE_SLOT)

static inline int16_t wire_key_of_slot(uint8_t slot)
{
    return (int16_t)(slot < WIRE_PRIVATE_SLOT ? slot : slot - WIRE_PRIVATE_SLOT + WIRE_PEER_CALL);
}

static inline bool wire_api_is_private(int16_t key)
{
    return key >= WIRE_PEER_CALL;
}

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
