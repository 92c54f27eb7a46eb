/* The retry topics of a topic and a consumer group (docs/how-to/retries.md): their names, and
 * the headers that explain why a record is there. In identifiers, a "rung" is one retry topic,
 * and a "ladder" is all of them plus the dead-letter topic. */
#ifndef POLICY_RETRY_H
#define POLICY_RETRY_H

#include "policy/contract.h"

#define LADDER_RUNG_MARK ".retry-" /* <topic>.retry-<rung>.<group> */
#define LADDER_DEAD_MARK ".dead."  /* <topic>.dead.<group> */

/* The dead letters of a queue also have Kafka's headers (KIP-1191). */
#define DEAD_LETTER_PREFIX  "__dlq.errors."
#define DEAD_LETTER_OFFSET  DEAD_LETTER_PREFIX "offset"
#define DEAD_LETTER_MISSING "the topic no longer has the record"

#define LADDER_DELAY_MIN_MS INT64_C(100)
#define LADDER_DELAY_MAX_MS (INT64_C(30) * 86400000)

enum {
    LADDER_RUNGS_MAX = 9,
    LADDER_DEAD = 0,        /* rung number of the dead-letter topic */
    LADDER_NAME_SIZE = 250, /* buffer size for any topic name */
    LADDER_REASON_MAX_BYTES = 1024,
    LADDER_ORIGIN_MAX_BYTES = 300,
};

/* In the order in which they follow a record's own headers. */
enum ladder_header {
    LADDER_REASON,   /* from the consumer: why processing failed */
    LADDER_ORIGIN,   /* from the consumer: where it was first read; default: the topic */
    LADDER_ATTEMPTS, /* how many times it was submitted for retry */
    LADDER_BY,       /* the principal that last submitted it */
    LADDER_NEXT,     /* in a retry topic: where to send it if it fails again */
    LADDER_REDRIVES, /* how many times it was redriven; absent: never */
    LADDER_REFUSED,  /* in a dead letter: why the contract rejects it, if it does */
    LADDER_HEADERS
};
extern const char *const ladder_header_name[LADDER_HEADERS];

struct ladder_name {
    struct slice topic;
    struct slice group; /* escaped by ladder_group_spell */
    int rung;           /* from 1, or LADDER_DEAD */
};

/* Parses the name of a retry or dead-letter topic. Only the catalogue knows whether the topic
 * really is one. *out borrows from name. */
bool ladder_name_parse(struct slice name, struct ladder_name *out);
/* Writes the name of the group's topic for this rung to `room`. Returns SLICE_NULL if it would
 * be too long. */
struct slice ladder_name_of(const struct ladder_name *l, int rung, char room[LADDER_NAME_SIZE]);
/* The dead-letter topic of a group whose name is not escaped; SLICE_NULL if it is too long. */
struct slice ladder_dead_name(struct slice topic, struct slice group, char room[LADDER_NAME_SIZE]);
/* Returns false if the names of this topic's retry topics would be mistaken for those of another
 * topic. */
bool ladder_topic_ok(struct slice topic);

/* Escape and unescape a group's name, which may contain any bytes. Each byte that a topic name
 * may not contain is written as "--" and two hex digits. Both functions write to `room`, and
 * return SLICE_NULL if the result would be too long. */
struct slice ladder_group_spell(struct slice group, char room[LADDER_NAME_SIZE]);
struct slice ladder_group(const struct ladder_name *l, char room[LADDER_NAME_SIZE]);

/* Do the records that a queue gives up go to the group's dead-letter topic? */
static inline bool contract_has_dead_letters(const struct contract *c)
{
    return c->queue.dead_letters ? c->queue.dead_letters == DEAD_LETTERS_KEEP : c->retry.n > 0;
}

/* Validates the fields `retry` and `queue.dead_letters`. */
void ladder_check(struct document_errors *errors, const struct contract *c);
/* Returns the delay of a rung, which must exist in the contract. */
int64_t ladder_delay_ms(const struct contract *c, int rung);

#endif
