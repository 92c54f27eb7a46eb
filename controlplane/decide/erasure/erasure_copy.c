/* A standby's copy of the primary's erasures. Its packs mirror those of the primary, but have its
 * own sequences. No step is ever lost: one that the primary lacks stays in a row of its own, and is
 * marked so that the primary can fetch it. */
#include "base/minmax.h"
#include "catalogue/erasure/erasure_members.h"
#include "decide/erasure/decide_erasure.h"
#include "decide/erasure/erasure_archive.h"

/* Values of plan.erasure_steps: what the copy says about a step. */
static const char step_exists, step_is_gone;

static void set_surplus(struct plan *p, const struct row *step, bool is_surplus)
{
    struct row mark = erasure_surplus_row(step, &p->c->scratch);
    bool is_marked = rows_rev(&p->c->rows, &mark) != 0;
    if (is_surplus && !is_marked)
        facts_put_any(&p->facts, &mark);
    if (!is_surplus && is_marked)
        facts_delete_any(&p->facts, &mark);
}

static struct row step_row_at(struct plan *p, const struct view_erasure *e, size_t i)
{
    return erasure_own_row(e->key, erasure_body_of(e)->hash[i], 0, SLICE_NULL, &p->c->scratch);
}

static void put_own_head(struct plan *p, const struct packed_erasure *e)
{
    struct row r = erasure_own_row(e->key, NULL, e->id, e->head, &p->c->scratch);
    facts_put_any(&p->facts, &r);
}

/* --- rows of one erasure --- */

static void copy_step(struct plan *p, struct row *r, bool exists)
{
    uint8_t key[ERASURE_KEY_BYTES], hash[ERASURE_HASH_BYTES];
    if (!erasure_step_name_read(r, key, hash))
        return;
    map_put(&p->erasure_steps, r->cell[META_NAME].b,
            (void *)(exists ? &step_exists : &step_is_gone));
    if (!exists)
        return;
    r->cell[META_NUMBER].i = erasure_next_sequence(p);
    if (erasure_step_find(view_erasure_by_key(p->v, key), hash) == SIZE_MAX)
        facts_put_any(&p->facts, r);
    set_surplus(p, r, false);
}

/* --- packs --- */

/* The erasure's local copy is replaced by what the pack has. */
static void drop_local(struct plan *p, const struct view_erasure *e)
{
    erasure_add_note(p, NOTE_COPIED, e->key);
    erasure_take_out(p, e);
}

/* Sets the flags of the summary's members that `e`, which it supersedes, stands for. */
static void flag_members(const struct view_erasure *summary, const struct view_erasure *e,
                         bool *flag)
{
    for (size_t i = 0; i < erasure_members_n(summary); i++) {
        const uint8_t *key = summary->members.keys.p + i * ERASURE_KEY_BYTES;
        if (erasure_is_summary(e)) /* its members are the first ones of the later summary */
            flag[i] |= i < erasure_members_n(e);
        else
            flag[i] |= memcmp(key, e->key, ERASURE_KEY_BYTES) == 0;
    }
}

/* Notes the local erasures that a summary stands for. After an import, the primary may have these
 * too, and a member may be here in several forms. Returns the sequence up to which this site's
 * nodes have had all of the summary's records to erase, or 0 if it has others too. */
static int64_t note_superseded(struct plan *p, const struct view_erasure *summary)
{
    size_t members = erasure_members_n(summary);
    bool *is_done = arena_zalloc(&p->c->scratch, members, sizeof *is_done);
    int64_t sequence = 0;
    for (size_t i = 0; i < view_erasures_n(p->v); i++) {
        const struct view_erasure *e = view_erasure_at(p->v, i);
        if (!erasure_supersedes(summary, e))
            continue;
        erasure_add_note(p, NOTE_SUPERSEDED, e->key);
        if (e->done_ms)
            flag_members(summary, e, is_done);
        sequence = max_i64(sequence, e->sequence);
    }
    for (size_t i = 0; i < members; i++)
        if (!is_done[i])
            return 0;
    return sequence;
}

static size_t find_content(const struct view_erasure *local, struct slice content)
{
    for (size_t i = 0; local && i < erasure_body_of(local)->steps_n; i++)
        if (slice_eq(erasure_body_of(local)->step[i].content, content))
            return i;
    return SIZE_MAX;
}

static bool has_same_steps(const struct view_erasure *local, struct packed_erasure *e)
{
    for (size_t k = 0; k < e->steps_n; k++) {
        size_t i = find_content(local, e->step[k].content);
        if (i == SIZE_MAX)
            return false;
        e->step[k].sequence = erasure_body_of(local)->step[i].sequence;
    }
    return local && erasure_body_of(local)->steps_n == e->steps_n;
}

/* The erasure has a step that the primary lacks, so it gets rows of its own. */
static void keep_apart(struct plan *p, const struct view_erasure *local,
                       const struct view_erasure *copy)
{
    const struct packed_erasure packed = erasure_as_packed(copy);
    erasure_add_note(p, NOTE_COPIED, local->key);
    erasure_unpack(p, local);
    put_own_head(p, &packed);
    for (size_t i = 0; i < erasure_body_of(local)->steps_n; i++) {
        const struct row r = step_row_at(p, local, i);
        set_surplus(p, &r, erasure_step_find(copy, erasure_body_of(local)->hash[i]) == SIZE_MAX);
    }
    for (size_t i = 0; i < packed.steps_n; i++) {
        const uint8_t *hash = erasure_body_of(copy)->hash[i];
        struct row r = erasure_own_row(copy->key, hash, erasure_next_sequence(p),
                                       packed.step[i].content, &p->c->scratch);
        if (erasure_step_find(local, hash) == SIZE_MAX)
            facts_put_any(&p->facts, &r);
    }
}

/* A summary's step is replaced when some of its records have expired. */
static bool has_other_steps(const struct view_erasure *local, const struct view_erasure *copy)
{
    if (erasure_is_summary(copy))
        return !erasure_includes(copy, local->topic, local->topics_n);
    for (size_t i = 0; i < erasure_body_of(local)->steps_n; i++)
        if (erasure_step_find(copy, erasure_body_of(local)->hash[i]) == SIZE_MAX)
            return true;
    return false;
}

/* Nodes confirm erasures by sequence. A step may keep an old one only if this site has already had
 * its records to erase. Otherwise an earlier confirmation would count for them. */
static void set_sequences(struct plan *p, const struct view_erasure *local,
                          const struct view_erasure *copy, struct packed_erasure *e)
{
    int64_t known = erasure_is_summary(copy) ? note_superseded(p, copy) : 0;
    if (local && erasure_is_summary(copy) && local->done_ms && local->done_ms == copy->done_ms)
        known = local->sequence;
    for (size_t k = 0; k < e->steps_n; k++) {
        size_t i = erasure_step_find(local, erasure_body_of(copy)->hash[k]);
        if (i != SIZE_MAX)
            e->step[k].sequence = erasure_body_of(local)->step[i].sequence;
        else if (known)
            e->step[k].sequence = known;
        else
            e->step[k].sequence = erasure_next_sequence(p);
    }
}

/* Gives the erasure this site's sequences. Returns false if it stays out of the pack. */
static bool copy_packed(struct plan *p, struct packed_erasure *e)
{
    const struct view_erasure *local = view_erasure_by_key(p->v, e->key);
    bool stays = true;
    if (!has_same_steps(local, e)) {
        struct leaf_erasure *copy = erasure_leaf_new(e, (struct erasure_home){0}, NULL);
        stays = !local || !has_other_steps(local, &copy->v);
        if (stays)
            set_sequences(p, local, &copy->v, e);
        else
            keep_apart(p, local, &copy->v);
        erasure_leaf_drop(copy);
    }
    if (stays && local)
        drop_local(p, local);
    return stays;
}

/* copied_check.c has validated the row. */
static void copy_pack(struct plan *p, const struct row *r, const uint8_t *name, bool exists)
{
    struct erasure_pack pack = {0};
    struct erasure_head first;
    size_t kept = 0;
    erasure_add_note(p, NOTE_REPLACED, name);
    if (exists)
        (void)erasure_pack_read(r->cell[META_CONTENT].b, &p->c->scratch, &pack);
    for (size_t i = 0; i < pack.n; i++)
        if (copy_packed(p, &pack.item[i]))
            pack.item[kept++] = pack.item[i];
    pack.n = kept;
    bool is_summary =
        kept && packed_erasure_head(pack.item, &first) && erasure_is_summary(&first.e);
    erasure_put_pack(p, name, pack, !is_summary);
}

/* --- the copy --- */

bool erasure_copy_row(struct plan *p, struct row *r, bool exists)
{
    uint8_t key[ERASURE_KEY_BYTES];
    enum erasure_row kind = erasure_row_kind(r, key);
    if (kind != ERASURE_ROW_NONE)
        p->copy_has_erasures = true;
    if (kind == ERASURE_ROW_STEP)
        copy_step(p, r, exists);
    else if (kind == ERASURE_ROW_PACK)
        copy_pack(p, r, key, exists);
    else if (kind == ERASURE_ROW_HEAD && exists)
        erasure_add_note(p, NOTE_HEAD, key);
    return kind != ERASURE_ROW_NONE && !(kind == ERASURE_ROW_HEAD && exists);
}

static bool has_surplus(struct plan *p, const struct view_erasure *e)
{
    for (size_t i = 0; i < erasure_body_of(e)->steps_n; i++) {
        const struct row step = step_row_at(p, e, i);
        struct row mark = erasure_surplus_row(&step, &p->c->scratch);
        if (rows_rev(&p->c->rows, &mark))
            return true;
    }
    return false;
}

/* An erasure may be dropped only if a summary stands for it, so that its records stay erased. The
 * primary would not take back such a one. `is_gone`: the copy has removed it. */
static bool is_obsolete(struct plan *p, const struct view_erasure *e, bool is_gone)
{
    if (erasure_has_note(p, NOTE_HEAD, e->key)) /* the primary still has it */
        return false;
    if (erasure_has_note(p, NOTE_SUPERSEDED, e->key))
        return is_gone || has_surplus(p, e);
    return is_gone && view_supersedes_erasure(p->v, e);
}

/* The copy has no pack with this erasure. */
static void keep_local(struct plan *p, const struct view_erasure *e)
{
    const struct erasure_home *home = erasure_home_of(e);
    bool leaves_pack = home->is_packed && (erasure_has_note(p, NOTE_REPLACED, home->pack) ||
                                           erasure_has_note(p, NOTE_HEAD, e->key));
    if (home->is_packed && !leaves_pack)
        return;
    const struct row first =
        erasure_body_of(e)->steps_n ? step_row_at(p, e, 0) : row_new(TABLE_META);
    bool is_gone =
        leaves_pack || map_get(&p->erasure_steps, first.cell[META_NAME].b) == &step_is_gone;
    if (is_obsolete(p, e, is_gone)) {
        erasure_take_out(p, e);
        return;
    }
    erasure_unpack(p, e);
    if (leaves_pack && !erasure_has_note(p, NOTE_HEAD, e->key)) {
        const struct packed_erasure packed = erasure_as_packed(e);
        put_own_head(p, &packed);
    }
    for (size_t i = 0; i < erasure_body_of(e)->steps_n; i++) {
        const struct row r = step_row_at(p, e, i);
        const char *said = map_get(&p->erasure_steps, r.cell[META_NAME].b);
        /* A packed step had no row, so the copy does not report that it is gone. */
        bool primary_lacks = said == &step_is_gone || (leaves_pack && !said);
        if (primary_lacks)
            set_surplus(p, &r, true);
    }
}

void erasure_copy_end(struct plan *p)
{
    if (!p->copy_has_erasures)
        return;
    for (size_t i = 0; i < view_erasures_n(p->v); i++) {
        const struct view_erasure *e = view_erasure_at(p->v, i);
        if (!erasure_has_note(p, NOTE_COPIED, e->key))
            keep_local(p, e);
        arena_reset(&p->c->scratch);
    }
    erasure_settle_packs(p);
}
