/* The retry ladder of a topic and a consumer group (docs/how-to/retries.md): what its topics are
 * called, and the headers that say of a record why it is there. */
#ifndef POLICY_RETRY_H
#define POLICY_RETRY_H

#include "policy/contract.h"

#define LADDER_RUNG_MARK ".retry-" /* <topic>.retry-<rung>.<group> */
#define LADDER_DEAD_MARK ".dead."  /* <topic>.dead.<group> */

#define LADDER_DELAY_MIN_MS INT64_C(100)
#define LADDER_DELAY_MAX_MS (INT64_C(30) * 86400000)

enum {
    LADDER_RUNGS_MAX = 9,
    LADDER_DEAD = 0,        /* in place of a rung: the dead letters */
    LADDER_NAME_SIZE = 250, /* room for any name of a topic */
    LADDER_REASON_MAX_BYTES = 1024,
    LADDER_ORIGIN_MAX_BYTES = 300,
};

/* In the order in which they stand behind a record's own. */
enum ladder_header {
    LADDER_REASON,   /* the consumer's: why it could not process the record */
    LADDER_ORIGIN,   /* the consumer's: where it read the record first; else the topic's name */
    LADDER_ATTEMPTS, /* how often it was handed back */
    LADDER_BY,       /* the principal that did so last */
    LADDER_NEXT,     /* on a rung: the topic to hand it back to from there */
    LADDER_REDRIVES, /* how often it was taken from the dead letters; absent: never */
    LADDER_REFUSED,  /* of a dead letter: why the contract does not take it; absent: it does */
    LADDER_HEADERS
};
extern const char *const ladder_header_name[LADDER_HEADERS];

struct ladder_name {
    struct slice topic;
    struct slice group; /* as it is spelled in names: ladder_group_spell */
    int rung;           /* from 1, or LADDER_DEAD */
};

/* Has the name this form? Whether the topic is one of a ladder says the catalogue. *out borrows. */
bool ladder_name_parse(struct slice name, struct ladder_name *out);
/* The name of that group's topic for this rung, in `room`. SLICE_NULL: it would be too long. */
struct slice ladder_name_of(const struct ladder_name *l, int rung, char room[LADDER_NAME_SIZE]);
/* False: the names of its ladders would be taken for those of another topic. */
bool ladder_topic_ok(struct slice topic);

/* A group's name may have any bytes, and a topic's may not: each of the others is spelled as "--"
 * and two digits of hex. Both in `room`; SLICE_NULL: it would be too long. */
struct slice ladder_group_spell(struct slice group, char room[LADDER_NAME_SIZE]);
struct slice ladder_group(const struct ladder_name *l, char room[LADDER_NAME_SIZE]);

/* What is wrong with the field `retry`. */
void ladder_check(struct document_errors *errors, const struct contract *c);
/* The contract's delay of a rung that it has. */
int64_t ladder_delay_ms(const struct contract *c, int rung);

#endif
