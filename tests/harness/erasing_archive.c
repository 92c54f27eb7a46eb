/* Packs and summaries of finished erasures lose nothing and add nothing (invariants 116 and 117).
 */
#include "harness/erasing.h"

#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/erasure/erasure_receipts.h"

enum { SUMMARIES_ONE_IN = 3 };

bool erasing_summarizes(const struct cluster *c)
{
    return c->options.seed % SUMMARIES_ONE_IN == 0;
}

static bool has_offset(const struct partition_erasures *e, int64_t offset, int32_t leader_epoch)
{
    return erasures_overlap(e, offset, offset, leader_epoch);
}

/* A range may include records that were not erased only below a log start that a leader reported.
 */
static void check_ranges(struct cluster *c, int place)
{
    const struct partition_erasures *e = view_erased(erasing_topic(c, place), 0);
    struct erasing_place *p = &erasing->place[place];
    for (struct map_iter it = {0}; map_next(&p->facts, &it);) {
        const struct erasing_fact *f = it.value;
        int64_t key[2];
        memcpy(key, it.key.p, sizeof key);
        bool is_named = has_offset(e, key[0], (int32_t)key[1]);
        if (f->erased ? !is_named : is_named && key[0] >= p->reported_start)
            cluster_violation(c, "the catalogue %s offset %lld of %s",
                              is_named ? "erases the unrequested" : "has forgotten the erasure of",
                              (long long)key[0], erasing_topic_name(place));
    }
}

static void check_listed(struct cluster *c, const struct view *v)
{
    struct erasure_reader *reader = erasure_reader_new(v, 0, false);
    bool is_listed[ERASING_PERSONS_MAX] = {0};
    const struct view_erasure *e;
    while ((e = erasure_reader_next(reader))) {
        struct slice reference = e->reference;
        int64_t person = slice_take_int(&reference, ERASING_PERSONS_MAX - 1);
        if (person >= 0)
            is_listed[person] = true;
    }
    erasure_reader_free(reader);
    for (int i = 0; i < erasing->persons_n; i++)
        if (erasing->person[i].state == PERSON_REQUESTED && !is_listed[i])
            cluster_violation(c, "the erasure of person %d is no longer listed", i);
}

void erasing_check_archive(struct cluster *c, const struct view *v)
{
    size_t size_bytes = view_erasures_bytes(v);
    if (size_bytes == erasing->archive_bytes)
        return;
    erasing->archive_bytes = size_bytes;
    for (int place = 0; place < ERASING_PLACES; place++)
        check_ranges(c, place);
    check_listed(c, v);
}
