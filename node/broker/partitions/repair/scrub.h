/* The scrub reads every segment and passes check failures to repair.h. A background pass runs at
 * a limited rate. A pass requested by an operator takes priority and runs at full speed. The
 * shell makes both yield to producers. */
#ifndef BROKER_PARTITIONS_SCRUB_H
#define BROKER_PARTITIONS_SCRUB_H

#include "broker/state.h"
#include "log/repair.h"

enum scrub_kind { SCRUB_BACKGROUND, SCRUB_REQUESTED, SCRUB_KINDS };

struct scrubber {
    struct scrub *pass[SCRUB_KINDS]; /* owned; NULL: none is under way */
    bool is_whole;                   /* the requested pass covers all topics */
    bool requested, of_topic;        /* a pass is pending; it covers one topic */
    struct topic_id topic;           /* that topic */
    bool with_tier;                  /* the last request included the tier */
    bool busy;
    int64_t next_ms; /* the next background pass; INT64_MAX: never */
    int64_t wake_ms;
    int64_t paid_us; /* when the background pass is back within its rate limit */

    struct scrub_progress last; /* of the last requested pass */
    uint64_t passes, read_bytes;
    int64_t completed_ms; /* wall-clock time of the last full pass; 0: none yet */
};

struct scrubber *scrubber_new(const struct broker_config *config, int64_t now_ms);
void scrubber_free(struct scrubber *s);
void scrub_request(struct broker *b, const struct topic_id *topic); /* NULL: all */
void scrub_step(struct broker *b);
void scrub_worked(struct broker *b, struct work *work);
int64_t scrub_deadline_ms(const struct broker *b);

#endif
