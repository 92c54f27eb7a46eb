/* Finds in one pass what stored records can be looked up by: attachments, IDs and times. */
#ifndef ADMIT_SURVEY_H
#define ADMIT_SURVEY_H

#include "admit/admit.h"

struct admit_survey {
    /* The caller sets these, which are borrowed, and zeroes the rest. */
    const struct view *view;
    const struct view_topic *topic;
    int32_t partition;
    uint64_t key; /* for record_ids_hash */
    admit_object_seen object_seen;
    void (*id_seen)(void *arg, uint32_t hash);
    void *arg;

    bool has_records;
    int64_t oldest_ms;    /* the smallest timestamp of those */
    bool has_undecodable; /* as in record_ids_read_stored */

    struct record_ids *ids;
    struct wire_codec_scratch *codec;
    struct bytes records;
};

/* Returns false if some records cannot be read. */
bool admit_survey_batch(struct admit_survey *s, const struct wire_batch *batch);
uint64_t admit_survey_rules(const struct admit_survey *s); /* record_ids_digest */
void admit_survey_free(struct admit_survey *s);

#endif
