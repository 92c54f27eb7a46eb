/* Reads the subjects of saved records. Erasures differ in the places that they have searched, so a
 * record is read once for each distinct set of places. No I/O. */
#ifndef BACKUP_ERASED_PLACES_H
#define BACKUP_ERASED_PLACES_H

#include "events/record_subject.h"

/* Start with zeroes. */
struct erased_places {
    struct place_set {
        struct subject_items items;
        struct record_ids *ids;
        struct record_subjects found;
    } * set;
    size_t n, made, cap; /* the sets from `n` to `made` are kept for reuse */
};

void erased_places_free(struct erased_places *p);
/* Returns the index of the set with these items, whose texts are borrowed. All sets must be of the
 * same topic; set `n` to 0 to begin another. */
size_t erased_places_add(struct erased_places *p, const struct view *v, const struct view_topic *t,
                         const struct subject_items *items);
const struct record_subjects *erased_places_read(struct erased_places *p, size_t set,
                                                 int32_t partition, const struct wire_batch *b,
                                                 const struct wire_record *r);

#endif
