/* The scrub reads every segment and leaves what fails its check to repair.h. One pass runs in the
 * background at a bounded rate; one that an operator has requested goes before it, at full speed.
 * The shell makes both yield to producers. */
#ifndef BROKER_SCRUB_H
#define BROKER_SCRUB_H

#include "broker/state.h"
#include "log/repair.h"

enum scrub_kind { SCRUB_BACKGROUND, SCRUB_REQUESTED, SCRUB_KINDS };

struct scrubber {
    struct scrub *pass[SCRUB_KINDS]; /* owned; NULL: none is under way */
    bool is_whole;                   /* the requested pass is of all topics */
    bool requested, of_topic;        /* another one is to begin, */
    struct topic_id topic;           /* of this topic only */
    bool busy;
    int64_t next_ms; /* the next background pass; INT64_MAX: never */
    int64_t wake_ms;
    int64_t paid_us; /* what the background pass has read is within the rate from then on */

    struct scrub_progress last; /* of the last requested pass */
    uint64_t passes, read_bytes;
    int64_t completed_ms; /* time of the day of the last pass over all topics; 0: none yet */
};

struct scrubber *scrubber_new(const struct broker_config *config, int64_t now_ms);
void scrubber_free(struct scrubber *s);
void scrub_request(struct broker *b, const struct topic_id *topic); /* NULL: all */
void scrub_step(struct broker *b);
bool scrub_worked(struct broker *b, struct work *work); /* false: it is another's work */
int64_t scrub_deadline_ms(const struct broker *b);

#endif
