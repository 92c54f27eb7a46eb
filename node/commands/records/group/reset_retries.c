#include "commands/records/group/reset_retries.h"

#include "base/minmax.h"
#include "base/random.h"
#include "cli/table.h"
#include "commands/records/group/offsets.h"
#include "policy/delivery/quarantine.h"

#include <inttypes.h>

/* The part of a retry topic's partition that ends with its last replaced record. */
struct retry_skip {
    struct retry_skip *next;
    struct reset_retries *owner;
    const struct replay *replay;
    struct waiting_range range;
    struct slice reader;
    uint64_t source_id;
    int64_t first_kept; /* INT64_MAX: there is none */
};

/* ---- one record ---- */

enum retry_fate { RETRY_REPLACED, RETRY_KEPT, RETRY_WITHOUT_ORIGIN };

/* The topic has the record only as it was before the correction. */
static bool is_corrected_letter(const struct wire_record *record)
{
    struct slice original;
    struct ladder_name l;
    if (!wire_record_header_find(record, REDRIVE_ORIGINAL_HEADER, &original))
        return false;
    const uint8_t *slash = slice_find(original, '/');
    return slash && ladder_name_parse(slice_of(original.p, (size_t)(slash - original.p)), &l);
}

/* A retry is replaced only if its origin, TOPIC/PARTITION/OFFSET, is certainly delivered again. */
static enum retry_fate fate_of(const struct replay *replay, const struct wire_record *record)
{
    struct slice origin;
    if (!record || !wire_record_header_find(record, ladder_header_name[LADDER_ORIGIN], &origin) ||
        !slice_starts(origin, replay->topic))
        return RETRY_WITHOUT_ORIGIN;
    origin = slice_from(origin, replay->topic.n);
    int64_t partition = slice_take(&origin, "/") ? slice_take_int(&origin, INT32_MAX) : -1;
    int64_t offset =
        partition >= 0 && slice_take(&origin, "/") ? slice_to_int(origin, INT64_MAX) : -1;
    if (offset < 0 || partition >= replay->partitions_n)
        return RETRY_WITHOUT_ORIGIN;
    const struct replay_range *again = &replay->partition[partition];
    bool comes_again = offset >= again->first && offset < again->end;
    return comes_again && !is_corrected_letter(record) ? RETRY_REPLACED : RETRY_KEPT;
}

/* ---- planning ---- */

static void count_retry(void *arg, const struct wire_record *record, int64_t offset)
{
    struct retry_skip *skip = arg;
    struct retry_counts *counts = &skip->owner->counts;
    enum retry_fate fate = fate_of(skip->replay, record);
    if (fate == RETRY_REPLACED) {
        counts->replaced++;
        skip->range.end = offset + 1;
        return;
    }
    counts->kept++;
    counts->without_origin += fate == RETRY_WITHOUT_ORIGIN;
    skip->first_kept = min_i64(skip->first_kept, offset);
}

static void count_dead_letter(void *arg, const struct wire_record *record, int64_t offset)
{
    const struct retry_skip *skip = arg;
    (void)offset;
    skip->owner->counts.dead_letters += fate_of(skip->replay, record) == RETRY_REPLACED;
}

static bool needs_copies(const struct retry_skip *skip)
{
    return skip->first_kept < skip->range.end;
}

static int plan_partition(struct reset_retries *r, const struct waiting_topic *t, int32_t partition,
                          const struct replay *replay, struct err *err)
{
    const struct waiting_range *waiting = &t->range[partition];
    struct retry_skip *skip = arena_zalloc(r->arena, 1, sizeof *skip);
    *skip = (struct retry_skip){.owner = r,
                                .replay = replay,
                                .range = {t->name, partition, waiting->from, waiting->from},
                                .reader = t->reader,
                                .source_id = t->id_hash,
                                .first_kept = INT64_MAX};
    int rc = waiting_each(
        r->k, waiting, t->parent.rung == LADDER_DEAD ? count_dead_letter : count_retry, skip, err);
    if (rc != 0 || skip->range.end == skip->range.from)
        return rc;
    *(r->last ? &r->last->next : &r->first) = skip;
    r->last = skip;
    return needs_copies(skip) ? waiting_check_move(r->k, t->name, partition, err) : 0;
}

int reset_retries_plan(struct reset_retries *r, struct slice topic, const struct replay *replay,
                       struct err *err)
{
    struct waiting_topic t;
    int rc = waiting_find_topic(r->k, r->arena, topic, false, &t, err);
    for (int32_t i = 0; rc == 0 && i < t.partitions_n; i++)
        rc = plan_partition(r, &t, i, replay, err);
    return rc;
}

/* ---- applying ---- */

static bool is_kept(void *arg, const struct wire_record *record)
{
    const struct retry_skip *skip = arg;
    return fate_of(skip->replay, record) != RETRY_REPLACED;
}

static int commit_progress(void *arg, const struct waiting_range *range, int64_t offset,
                           struct err *err)
{
    const struct retry_skip *skip = arg;
    return offsets_commit_one(skip->owner->k, skip->reader, range->topic, range->partition, offset,
                              err);
}

/* Another reset selects other records, which must not pass for the stored ones. */
static uint64_t move_id(const struct retry_skip *skip)
{
    uint64_t id = skip->source_id;
    for (int32_t i = 0; i < skip->replay->partitions_n; i++) {
        const struct replay_range *again = &skip->replay->partition[i];
        id = random_mix(id + (again->first < again->end ? (uint64_t)again->first : UINT64_MAX));
    }
    return id;
}

static int apply_skip(struct reset_retries *r, struct retry_skip *skip, struct err *err)
{
    struct waiting_move move = {.k = r->k,
                                .destination = skip->range.topic,
                                .id = move_id(skip),
                                .selects = is_kept,
                                .save = commit_progress,
                                .save_batches = 1,
                                .arg = skip};
    if (!needs_copies(skip))
        return commit_progress(skip, &skip->range, skip->range.end, err);

    /* This fails if the reader is running, and would get both a retry and its copy. */
    int rc = commit_progress(skip, &skip->range, skip->first_kept, err);
    skip->range.from = skip->first_kept;
    if (rc == 0)
        rc = waiting_move(&move, &skip->range, err);
    r->counts.rejected += move.rejected;
    return rc;
}

int reset_retries_apply(struct reset_retries *r, struct err *err)
{
    int rc = 0;
    for (struct retry_skip *skip = r->first; rc == 0 && skip; skip = skip->next)
        rc = apply_skip(r, skip, err);
    return rc;
}

/* ---- output ---- */

void reset_retries_write(const struct retry_counts *counts, struct json_writer *w)
{
    if (counts->replaced + counts->kept + counts->dead_letters == 0)
        return;
    json_name(w, "retries");
    json_begin_object(w);
    json_member_int(w, "replaced", counts->replaced);
    json_member_int(w, "kept", counts->kept);
    json_member_int(w, "without_origin", counts->without_origin);
    json_member_int(w, "rejected", counts->rejected);
    json_member_int(w, "dead_letters", counts->dead_letters);
    json_end_object(w);
}

void reset_retries_print(const struct retry_counts *counts)
{
    if (counts->replaced + counts->kept > 0)
        table_note("Waiting retries: %" PRId64
                   " skipped, because the group gets their records again, and %" PRId64 " kept.",
                   counts->replaced, counts->kept);
    if (counts->without_origin > 0)
        table_note("Kept retries without an offset in writ-retry-origin, whose records may arrive "
                   "twice: %" PRId64 ".",
                   counts->without_origin);
    if (counts->rejected > 0)
        table_note("Kept retries that the contract rejects, and that are now dead letters: %" PRId64
                   ".",
                   counts->rejected);
    if (counts->dead_letters > 0)
        table_note("Dead letters whose records the group gets again: %" PRId64
                   ". They stay, and a redrive would deliver them once more.",
                   counts->dead_letters);
}
