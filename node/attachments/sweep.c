#include "attachments/state.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

/* ---- scanning ---- */

static struct sweep_source *source_of(struct object_index *ix, const struct object_source *id)
{
    uint8_t key[sizeof id->topic + 4];
    memcpy(key, id->topic, sizeof id->topic);
    be32_put(key + sizeof id->topic, (uint32_t)id->partition);
    struct sweep_source *s = map_get(&ix->sources_by_id, slice_of(key, sizeof key));
    if (s)
        return s;
    s = MEM_NEW(struct sweep_source);
    s->id = *id;
    s->number = (uint32_t)ix->sources_n;
    if (ix->sources_n == ix->sources_cap) {
        ix->sources_cap = 2 * ix->sources_cap + 8;
        ix->source = (struct sweep_source **)mem_realloc((void *)ix->source,
                                                         ix->sources_cap * sizeof(void *));
    }
    ix->source[ix->sources_n++] = s;
    map_put(&ix->sources_by_id, slice_of(key, sizeof key), s);
    return s;
}

void object_sweep_begin(struct object_index *ix, const struct object_source *source, size_t n)
{
    ix->order = (struct sweep_source **)mem_realloc((void *)ix->order, (n + 1) * sizeof(void *));
    for (size_t i = 0; i < n; i++) {
        struct sweep_source *s = ix->order[i] = source_of(ix, &source[i]);
        /* A new leader may have other records at the offsets that were scanned. */
        if (ix->rescan || s->swept_in != ix->sweep ||
            s->id.leader_epoch != source[i].leader_epoch || s->id.erased != source[i].erased) {
            s->generation++;
            s->next = 0;
        }
        s->id = source[i];
        s->swept_in = ix->sweep + 1;
    }
    if (ix->rescan) {
        mem_free(ix->unknown);
        ix->unknown = NULL;
    }
    ix->sweep++;
    ix->order_n = n;
    ix->order_at = ix->suspects = 0;
    ix->undecided = ix->count[OBJECT_STORED];
    ix->scanning_began = ix->rescan = ix->wanted = false;
}

bool object_sweep_next(const struct object_index *ix, struct object_scan *out)
{
    if (ix->order_at == ix->order_n)
        return false;
    const struct sweep_source *s = ix->order[ix->order_at];
    *out = (struct object_scan){
        .source = s->id, .first = !ix->scanning_began, .from = s->next, .compacted = s->compacted};
    return true;
}

static void note_use(struct object *o, const struct sweep_source *s, int64_t offset)
{
    uint32_t i = 0;
    while (i < o->uses_n && o->use[i].source != s->number)
        i++;
    o->may_have_been_named = true;
    o->named |= o->claimed && (i == o->uses_n || offset > o->use[i].offset);
    if (i == o->uses_n) {
        MEM_ROOM(o->use, o->uses_n, o->uses_cap, 1);
        o->uses_n++;
    }
    o->use[i] = (struct object_use){s->number, s->generation, offset};
}

void object_sweep_scanned(struct object_index *ix, const struct object_scanned *scanned)
{
    ASSERT(ix->order_at < ix->order_n);
    struct sweep_source *s = ix->order[ix->order_at];
    if (!ix->scanning_began) {
        s->generation += s->compacted != scanned->compacted;
        s->compacted = scanned->compacted;
        s->end = scanned->end;
    }
    s->start = scanned->start;
    s->next = scanned->next;
    for (size_t at = 0; at + OBJECT_USE_BYTES <= scanned->uses.n; at += OBJECT_USE_BYTES) {
        const uint8_t *use = scanned->uses.p + at;
        struct object *o = map_get(&ix->by_digest, slice_of(use, OBJECT_DIGEST_BYTES));
        if (o)
            note_use(o, s, (int64_t)be64_get(use + OBJECT_DIGEST_BYTES));
        else
            object_unknown_add(ix, use);
    }
    ix->scanning_began = s->next < s->end;
    ix->order_at += !ix->scanning_began;
}

/* ---- deciding ---- */

/* Also forgets the uses whose records are gone. */
static bool is_used(const struct object_index *ix, struct object *o)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < o->uses_n; i++) {
        const struct sweep_source *s = ix->source[o->use[i].source];
        if (s->swept_in == ix->sweep && s->generation == o->use[i].generation &&
            o->use[i].offset >= s->start)
            o->use[n++] = o->use[i];
    }
    o->uses_n = n;
    return n > 0;
}

/* One sweep can miss a record that is about to be stored, or that moves between two sources. The
 * next one cannot. */
static void decide(struct object_index *ix, const struct object_host *host, struct object *o,
                   int64_t unused_ms)
{
    bool used = is_used(ix, o);
    bool is_suspect = !used && o->may_have_been_named && o->touched_in < ix->hastened_from &&
                      ix->sweep >= ix->hastened_from;
    bool is_due = o->named || object_is_older(o, host, unused_ms) ||
                  (is_suspect && (o->claimed || host->now_ms - o->known_ms + o->age_ms >=
                                                    OBJECT_ERASURE_GRACE_MS));
    ix->suspects += is_suspect;
    ix->wanted |= is_suspect;
    if (used || o->touched_in == ix->sweep || !is_due) {
        o->unused_in = 0;
    } else if (o->unused_in == 0 || o->unused_in == ix->sweep) {
        o->unused_in = ix->sweep;
        ix->wanted = true;
    } else {
        struct object_entry e = o->entry;
        e.state = OBJECT_GARBAGE;
        object_index_put(ix, host, &e);
        ix->removed++;
        ix->suspects -= is_suspect;
        return;
    }
    object_save_naming(o, host);
}

bool object_sweep_decide(struct object_index *ix, const struct object_host *host, int64_t unused_ms)
{
    struct object_list *stored = &ix->list[OBJECT_STORED];
    ASSERT(ix->order_at == ix->order_n);
    for (int i = 0; i < OBJECT_SWEEP_STEP && ix->undecided > 0; i++) {
        struct object *o = TAILQ_FIRST(stored);
        ix->undecided--;
        if (!o)
            continue;
        TAILQ_REMOVE(stored, o, link);
        TAILQ_INSERT_TAIL(stored, o, link);
        decide(ix, host, o, unused_ms);
    }
    return ix->undecided > 0;
}

bool object_sweep_is_wanted(const struct object_index *ix)
{
    return ix->wanted;
}

void object_sweep_hasten(struct object_index *ix, bool on)
{
    ix->hastened_from = on ? ix->sweep + 1 : 0;
    ix->wanted |= on;
}

bool object_sweep_is_settled(const struct object_index *ix)
{
    return ix->count[OBJECT_STORED] == 0 ||
           (ix->hastened_from > 0 && ix->sweep >= ix->hastened_from &&
            ix->order_at == ix->order_n && ix->undecided == 0 && ix->suspects == 0);
}
