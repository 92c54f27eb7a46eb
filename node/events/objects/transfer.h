/* The routes of a topic's objects: upload.c, download.c, and what they share. */
#ifndef EVENTS_OBJECTS_TRANSFER_H
#define EVENTS_OBJECTS_TRANSFER_H

#include "attachments/format.h"
#include "events/client/client.h"
#include "events/http/exchange.h"

/* Each transfer holds about two chunks in memory. */
enum {
    OBJECT_TRANSFERS_MAX = 128,          /* uploads and downloads on one node */
    OBJECT_TRANSFERS_PER_PRINCIPAL = 32, /* of these */
    OBJECT_HEX_BYTES = 2 * OBJECT_DIGEST_BYTES + 1,
};

/* What an upload and a download have in common. */
struct object_transfer {
    struct gateway *gateway;
    struct caller caller;
    struct topic_id store;
    char topic[LADDER_NAME_SIZE];
    struct gateway_call *call; /* NULL: none is pending */
};

/* Returns false, with the exchange finished, if there are too many transfers. */
bool object_transfer_begin(struct object_transfer *t, struct exchange *x,
                           const struct view_topic *topic, const struct view_topic *store);
void object_transfer_end(struct object_transfer *t); /* cancels its call */

/* Finishes the exchange with the problem for a broker's error. */
void object_problem(struct exchange *x, int16_t error, struct slice message);

void object_hex(const uint8_t *sha256, char out[OBJECT_HEX_BYTES]);

#endif
