#include "decide/plan_size.h"

#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/redrive/resolved.h"
#include "catalogue/tier/tier_rows.h"
#include "policy/links/link.h"

static enum room_class subject_class(const struct request *r)
{
    const int change = (int)r->subject->change;
    if (change == SUBJECT_REGISTER || change == SUBJECT_PROPOSE)
        return ROOM_REGISTRY;
    return change == SUBJECT_DELETE || change == SUBJECT_REFUSE ? ROOM_UNLIMITED : ROOM_ORDINARY;
}

static enum room_class request_class(const struct request *r)
{
    switch (r->kind) {
    case REQUEST_SUBJECT:
        return subject_class(r);
    case REQUEST_LINK:
        return r->link.action == LINK_FOLLOW ? ROOM_ORDINARY : ROOM_UPKEEP;
    case REQUEST_LINK_RULES:
        return r->link_rules.rule == LINK_ACLS ? ROOM_ACCESS : ROOM_ORDINARY;
    case REQUEST_REDRIVE_STEP: /* a redrive of all records adds only a few bytes */
        return r->redrive.step && r->redrive.step->claim.epoch > 0 ? ROOM_ORDINARY : ROOM_UPKEEP;
    default:
        return room_class_of_kind(r->kind);
    }
}

/* --- what the writes do --- */

static size_t cells_bytes(const struct row *r)
{
    size_t n = 1;
    for (size_t i = 0; i < r->table->cells_n; i++)
        n += r->cell[i].b.n;
    return n;
}

/* Their number has a limit, or they follow from a row that has been counted. */
static bool is_bookkeeping(const struct row *r)
{
    enum table_id id = r->table->id;
    enum meta_key key = id == TABLE_META ? meta_key_of(r->cell[META_NAME].b) : META_KEY_END;
    return id == TABLE_IDEMPOTENCY || key == META_KEY_DOCUMENTS || key == META_KEY_POLICIES;
}

static bool is_about_access(const struct row *r)
{
    enum table_id id = r->table->id;
    return id == TABLE_TEAM || id == TABLE_PRODUCER || id == TABLE_KEY ||
           (id == TABLE_META && meta_key_of(r->cell[META_NAME].b) == META_KEY_SPONSORS) ||
           (id == TABLE_DOCUMENT && slice_eq_str(r->cell[DOCUMENT_ROW_KIND].b, "Grant"));
}

struct growth {
    size_t added_bytes, removed_bytes;
    bool is_beyond_access;
};

static struct growth growth_of(struct plan *p)
{
    struct slice ops = bytes_slice(&p->facts.ops);
    struct facts_reader reader = {.p = ops.p, .end = slice_end(ops), .left = p->facts.ops_n};
    struct growth g = {0};
    struct arena a;
    struct fact f;
    arena_init(&a, 0);
    while (facts_next(&reader, &f) == 1) {
        bool puts = f.op == FACT_PUT || f.op == FACT_PUT_ANY;
        struct row old = f.row;
        if (f.op == FACT_CHECK || f.op == FACT_EXISTS || is_bookkeeping(&f.row))
            continue;
        g.removed_bytes += rows_get(&p->c->rows, &old, &a) ? cells_bytes(&old) : 0;
        g.added_bytes += puts ? cells_bytes(&f.row) : 0;
        g.is_beyond_access |= puts && !is_about_access(&f.row);
        arena_reset(&a);
    }
    arena_free(&a);
    return g;
}

/* A set of documents or a change of passwords can be a deletion or a revocation too. */
static enum room_class class_by_writes(struct plan *p, enum room_class requested)
{
    if (p->r->kind == REQUEST_APPLY && p->created + p->updated == 0 && p->deleted > 0)
        return ROOM_UNLIMITED;
    const struct growth g = growth_of(p);
    if (g.added_bytes <= g.removed_bytes)
        return ROOM_UNLIMITED;
    return !g.is_beyond_access && (p->grants_narrowed || p->created == 0) ? ROOM_ACCESS : requested;
}

/* --- limits --- */

static size_t class_limit(const struct plan *p, enum room_class room)
{
    size_t tiered = p->v->tier_store_id ? (size_t)p->v->partitions_n * TIER_ROW_MAX_BYTES : 0;
    size_t registry = CATALOGUE_REGISTRY_MAX_BYTES + view_erasures_bytes(p->v);
    size_t upkeep = CATALOGUE_STATE_MAX_BYTES + CATALOGUE_UPKEEP_RESERVE_BYTES + tiered;
    switch (room) {
    case ROOM_REGISTRY:
        return registry < CATALOGUE_STATE_MAX_BYTES ? registry : CATALOGUE_STATE_MAX_BYTES;
    case ROOM_ORDINARY:
        return CATALOGUE_STATE_MAX_BYTES;
    case ROOM_UPKEEP:
        return upkeep;
    case ROOM_ENDING:
        return upkeep + CATALOGUE_FURTHER_RESERVE_BYTES;
    case ROOM_ACCESS:
        return upkeep + (size_t)2 * CATALOGUE_FURTHER_RESERVE_BYTES;
    default:
        return SIZE_MAX;
    }
}

void plan_check_size(struct plan *p, size_t entry_bytes)
{
    size_t have = catalogue_size_bytes(p->c);
    enum room_class room = request_class(p->r);
    if (have + entry_bytes <= class_limit(p, room))
        return;
    size_t limit = class_limit(p, class_by_writes(p, room));
    if (have + entry_bytes > limit)
        outcome_set(p->out, ERR_LIMIT, "catalogue.full",
                    "the catalogue's state is %zu bytes and this adds up to %zu, exceeding its "
                    "limit of %zu; delete something first",
                    have, entry_bytes, limit);
}
