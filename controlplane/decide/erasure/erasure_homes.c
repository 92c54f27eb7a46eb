#include "decide/erasure/erasure_archive.h"

/* --- notes --- */

enum { NOTE_BYTES = 1 + ERASURE_KEY_BYTES };

static struct slice note_name(uint8_t name[NOTE_BYTES], enum erasure_note note, const uint8_t *key)
{
    name[0] = (uint8_t)note;
    memcpy(name + 1, key, ERASURE_KEY_BYTES);
    return slice_of(name, NOTE_BYTES);
}

void erasure_add_note(struct plan *p, enum erasure_note note, const uint8_t key[ERASURE_KEY_BYTES])
{
    uint8_t name[NOTE_BYTES];
    marks_add(&p->marks, MARK_ERASURE_NOTE, note_name(name, note, key));
}

bool erasure_has_note(const struct plan *p, enum erasure_note note,
                      const uint8_t key[ERASURE_KEY_BYTES])
{
    uint8_t name[NOTE_BYTES];
    return marks_have(&p->marks, MARK_ERASURE_NOTE, note_name(name, note, key));
}

/* --- an erasure's own rows --- */

void erasure_put_own_steps(struct plan *p, const struct view_erasure *e)
{
    const struct erasure_body *b = erasure_body_of(e);
    for (size_t i = 0; i < b->steps_n; i++) {
        struct row r = erasure_own_row(e->key, b->hash[i], b->step[i].sequence, b->step[i].content,
                                       &p->c->scratch);
        facts_put_any(&p->facts, &r);
    }
}

static void delete_own_rows(struct plan *p, const struct view_erasure *e)
{
    const struct erasure_body *b = erasure_body_of(e);
    struct row r = erasure_own_row(e->key, NULL, 0, SLICE_NULL, &p->c->scratch);
    facts_delete_any(&p->facts, &r);
    for (size_t i = 0; i < b->steps_n; i++) {
        r = erasure_own_row(e->key, b->hash[i], 0, SLICE_NULL, &p->c->scratch);
        struct row mark = erasure_surplus_row(&r, &p->c->scratch);
        facts_delete_any(&p->facts, &r);
        if (rows_rev(&p->c->rows, &mark))
            facts_delete_any(&p->facts, &mark);
    }
}

void erasure_take_out(struct plan *p, const struct view_erasure *e)
{
    const struct erasure_home *home = erasure_home_of(e);
    erasure_add_note(p, NOTE_TAKEN_OUT, e->key);
    if (home->is_packed)
        erasure_add_note(p, NOTE_SHRUNK, home->pack);
    else
        delete_own_rows(p, e);
}

void erasure_unpack(struct plan *p, const struct view_erasure *e)
{
    if (!erasure_home_of(e)->is_packed)
        return;
    erasure_take_out(p, e);
    erasure_put_own_steps(p, e);
}

/* --- packs --- */

void erasure_put_pack(struct plan *p, const uint8_t name[ERASURE_KEY_BYTES],
                      struct erasure_pack pack, bool compresses)
{
    struct arena *a = &p->c->scratch;
    struct row r =
        erasure_pack_row(name, pack.n ? erasure_pack_write(pack, compresses, a) : SLICE_NULL, a);
    uint64_t rev = rows_rev(&p->c->rows, &r);
    if (pack.n > 0)
        facts_put(&p->facts, &r, rev);
    else if (rev)
        facts_delete(&p->facts, &r, rev);
}

struct erasure_pack erasure_pack_in_view(struct plan *p, const uint8_t name[ERASURE_KEY_BYTES])
{
    struct erasure_pack pack = {
        .item = arena_zalloc(&p->c->scratch, ERASURE_PACK_MEMBERS_MAX, sizeof *pack.item)};
    for (size_t i = 0; i < view_erasures_n(p->v) && pack.n < ERASURE_PACK_MEMBERS_MAX; i++) {
        const struct view_erasure *e = view_erasure_at(p->v, i);
        const struct erasure_home *home = erasure_home_of(e);
        if (home->is_packed && memcmp(home->pack, name, sizeof home->pack) == 0 &&
            !erasure_has_note(p, NOTE_TAKEN_OUT, e->key))
            pack.item[pack.n++] = erasure_as_packed(e);
    }
    return pack;
}

void erasure_settle_packs(struct plan *p)
{
    for (size_t i = 0; i < view_erasures_n(p->v); i++) {
        const struct erasure_home *home = erasure_home_of(view_erasure_at(p->v, i));
        uint8_t name[NOTE_BYTES];
        if (home->is_packed &&
            marks_remove(&p->marks, MARK_ERASURE_NOTE, note_name(name, NOTE_SHRUNK, home->pack)) &&
            !erasure_has_note(p, NOTE_REPLACED, home->pack))
            erasure_put_pack(p, home->pack, erasure_pack_in_view(p, home->pack), true);
    }
}
