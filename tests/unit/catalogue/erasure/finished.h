/* Erasures of numbered people in the topics "t0", "t1", ..., for the tests of packs and summaries.
 */
#ifndef TEST_CATALOGUE_FINISHED_H
#define TEST_CATALOGUE_FINISHED_H

#include "../sites.h"

#include "catalogue/erasure/erasure_list.h"

struct shape {
    int topics, partitions;
    int records;  /* of each person, each in another partition if there are enough */
    int64_t kept; /* the logs have the records of so many people; 0: of all */
};

/* Person n has the offsets from n * OFFSETS_PER_PERSON on, of which every second one is theirs. */
enum { OFFSETS_PER_PERSON = 1000 };

void finished_add_topics(struct world *w, struct shape s);
const struct view_topic *finished_topic(const struct view *v, int topic);
/* Where the person's i-th record is. */
struct finished_place {
    int topic, partition;
    int64_t offset;
};
struct finished_place finished_place(struct shape s, int64_t person, int i);
/* The result of the person's search, in the arena. */
struct erasure_step finished_step(const struct view *v, struct shape s, int64_t person,
                                  struct arena *a);
void finished_digest(int64_t person, uint8_t out[32]);
struct request *finished_request(struct world *w, struct shape s, int64_t person);
/* Takes all pending erasures to their end, and archives what is due. */
void finished_complete(struct world *w);
bool finished_is_erased(const struct view *v, struct finished_place at);
/* Imports the list part by part, as a restore does. Returns the number of parts that changed
 * something. */
size_t finished_import(struct world *w, struct slice list);

#endif
