/* The local half of a copied topic: its name, its partitions and its replicas. */
#include "base/minmax.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/min_insync.h"
#include "catalogue/tier/tier_rows.h"
#include "decide/assign.h"
#include "decide/placing.h"
#include "decide/restore/restore.h"
#include "decide/soft_delete.h"
#include "decide/standby/site_import.h"
#include "decide/standby/standby.h"
#include "decide/tier/tier.h"

#include <inttypes.h>

enum {
    RETAINED_MS = 24 * 3600 * 1000,
    EPOCH_SLACK = 2048, /* elections at the primary rarely change an epoch here */
};

static void delete_state(struct importing *x, const struct imported_topic *t, enum topic_state key,
                         int32_t partition)
{
    struct row r = partition_state_row(t->id, key, partition, SLICE_NULL, &x->p->c->scratch);
    facts_delete_any(&x->p->facts, &r);
}

/* --- names --- */

static struct row topic_key(struct slice name)
{
    struct row r = row_new(TABLE_TOPIC);
    r.cell[TOPIC_NAME].b = name;
    return r;
}

static void put_named(struct importing *x, const struct row *topic)
{
    struct slice name = topic->cell[TOPIC_NAME].b;
    struct row claim = claim_row(x->p, slice_from(name, name.p[0] == TOPIC_KEPT_MARK));
    const struct view_topic *holder = view_topic_row(x->p->v, name);
    (void)import_require(x,
                         !holder || !holder->is_retained ||
                             holder == copied_topic(x->p->v, topic->cell[TOPIC_ID].b),
                         "a topic has the name of one that this site retains");
    claim.cell[CLAIM_NAME].b = name;
    facts_put_any(&x->p->facts, topic);
    facts_put_any(&x->p->facts, &claim);
}

void import_release_name(struct importing *x, const struct imported_topic *t)
{
    if (!t->old || !(t->lost_name || (t->row && t->old->is_retained)))
        return;
    struct row r = topic_key(t->old->name), claim = claim_row(x->p, view_topic_name(t->old));
    facts_delete(&x->p->facts, &r, leaf_of(t->old)->rev);
    facts_delete_any(&x->p->facts, &claim);
    x->renames = true;
}

/* --- partitions --- */

static void delete_partitions(struct importing *x, const struct imported_topic *t, int32_t from)
{
    for (int32_t i = from; i < t->old->partitions_n; i++) {
        struct row r = row_new(TABLE_PARTITION);
        r.cell[PARTITION_TOPIC].b = t->id;
        r.cell[PARTITION_NUMBER].i = i;
        facts_delete_any(&x->p->facts, &r);
        delete_state(x, t, TOPIC_STATE_TIER, i);
        delete_state(x, t, TOPIC_STATE_CONFLICT, i);
        abandoned_delete(x->p, t->old, i);
    }
}

static void add_partitions(struct importing *x, const struct imported_topic *t,
                           const struct row *shape)
{
    struct plan *p = x->p;
    int32_t serving, nodes = assign_eligible(plan_assign(p), &serving);
    int64_t wanted = shape->cell[SHAPE_REPLICAS].i;
    if (serving == 0) {
        outcome_set(p->out, ERR_CONFLICT, "replicas.too-many",
                    "no node of this site can take new partitions");
        return;
    }
    plan_set_first_epoch(p, (int32_t)shape->cell[SHAPE_EPOCH].i + EPOCH_SLACK);
    topic_put_partitions(p, t->id, t->old, (int32_t)shape->cell[SHAPE_PARTITIONS].i,
                         (int32_t)min_i64(wanted, nodes));
}

/* Raises leader epochs, and drops replicas beyond `replicas`. An ELR is valid only for the
 * min.insync.replicas under which it arose, so `min_insync` is the new one. */
static void update_partitions(struct importing *x, const struct view_topic *t,
                              const struct row *shape, int32_t replicas, int32_t min_insync)
{
    int32_t epoch = (int32_t)shape->cell[SHAPE_EPOCH].i;
    struct partition_state old, now;
    struct placing g;
    placing_open(&g, x->p);
    for (int32_t i = 0; i < min_i64(t->partitions_n, shape->cell[SHAPE_PARTITIONS].i); i++) {
        partition_load(&old, &t->partition[i]);
        now = old;
        struct node_set target = old.target.n ? old.target : old.replicas;
        if (target.n > replicas) {
            target.n = replicas;
            if (!partition_reassign(&now, &target))
                now = old;
            partition_complete(&now, min_insync);
            partition_elect(&now, &g.members, min_insync);
        }
        if (now.isr.n >= min_insync)
            now.elr.n = 0;
        if (now.leader_epoch < epoch)
            now.leader_epoch = epoch + EPOCH_SLACK;
        (void)placing_put(&g, t, i, &old, &now);
    }
    placing_close(&g);
}

static int32_t next_min_insync(struct importing *x, const struct imported_topic *t,
                               const struct row *topic)
{
    struct view_topic next = {0};
    struct row r = config_row(t->id, SLICE_LIT("min.insync.replicas"), SLICE_NULL);
    config_defaults(&next);
    if (topic->cell[TOPIC_DOCUMENT].b.n > 0) {
        struct document *d = document_of_cut(&x->p->c->json, topic->cell[TOPIC_DOCUMENT].b,
                                             &(struct packed_text){0});
        next.min_insync_replicas = d->topic.min_insync_replicas;
        document_free(d);
    } else if (import_get(x, &r)) {
        config_apply(&(struct view_config){r.cell[CONFIG_NAME].b, r.cell[CONFIG_VALUE].b}, &next);
    } else {
        return min_insync_unstated(t->old);
    }
    return next.min_insync_replicas;
}

/* A smaller site records the primary's number of replicas as the wanted one. That limits
 * min.insync.replicas, and is the number that it reports as a primary. A lower number is followed
 * only with a change of the topic, so a site can add replicas of its own. Returns true if the view
 * must read the topic again. */
static bool follow_shape(struct importing *x, const struct imported_topic *t,
                         const struct row *topic, const struct row *shape)
{
    const struct view_topic *old = t->old;
    int32_t serving, partitions = (int32_t)shape->cell[SHAPE_PARTITIONS].i;
    int32_t replicas = (int32_t)shape->cell[SHAPE_REPLICAS].i;
    int64_t had = old ? shape_of(old).cell[SHAPE_REPLICAS].i : replicas;
    bool shrinks = old && replicas < had && t->row && !old->internal;
    bool records_wanted = replicas > had || (shrinks && old->replicas_wanted > 0);
    if (old) {
        bool is_changed = t->row || t->gains_parts || t->loses_parts;
        update_partitions(x, old, shape, shrinks ? replicas : NODE_SET_MAX,
                          is_changed ? next_min_insync(x, t, topic) : old->min_insync_replicas);
        delete_partitions(x, t, partitions);
    }
    if (!old || partitions > old->partitions_n) {
        add_partitions(x, t, shape);
        records_wanted |= assign_eligible(plan_assign(x->p), &serving) < replicas;
    }
    if (records_wanted) {
        struct row r = topic_state_row(t->id, TOPIC_STATE_REPLICAS_WANTED, SLICE_NULL);
        r.cell[CONFIG_VALUE].b = slice_str(arena_printf(&x->p->c->scratch, "%d", replicas));
        facts_put_any(&x->p->facts, &r);
    }
    return records_wanted || !old || partitions != old->partitions_n;
}

/* --- topics that the primary no longer has --- */

static void delete_parts(struct importing *x, const struct imported_topic *t, enum table_id table,
                         bool also_local)
{
    struct catalogue *c = x->p->c;
    sqlite3_stmt *st =
        rows_query(&c->rows, arena_printf(&c->scratch, "SELECT * FROM %s WHERE topic=?",
                                          table_of(table)->name));
    rows_bind_slice(st, 1, t->id, false);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, table, &r);
        if (also_local || row_is_copied(&r))
            facts_delete_any(&x->p->facts, &r);
    }
    (void)sqlite3_finalize(st);
}

/* It keeps only its records. Its name, its team and its schemas may be needed for other topics. */
static void retain(struct importing *x, const struct imported_topic *t)
{
    struct plan *p = x->p;
    const struct view_topic *old = t->old;
    struct slice name =
        slice_str(arena_printf(&p->arena, "%c%s%.*s", TOPIC_KEPT_MARK, retained_prefix(p, t->id.p),
                               SLICE_FMT(view_topic_name(old))));
    name.n = (size_t)min_i64((int64_t)name.n, 1 + TOPIC_NAME_MAX_BYTES);
    struct row r = topic_key(name);
    if (!import_require(x, !import_get(x, &r),
                        "a topic has the name of one that this site retains"))
        return;
    int64_t deleted_ms =
        old->kept_until_ms ? max_i64(0, min_i64(old->updated_ms, p->r->now_ms)) : p->r->now_ms;
    r.cell[TOPIC_ID].b = t->id;
    r.cell[TOPIC_VERSION].i = (int64_t)old->version;
    r.cell[TOPIC_CREATED].i = old->created_ms;
    r.cell[TOPIC_UPDATED].i = deleted_ms;
    put_named(x, &r);
    placing_state(p, old, TOPIC_STATE_RETAINED, "");
    placing_state(p, old, TOPIC_STATE_KEPT_BY, arena_strdup(&p->arena, p->r->principal));
    placing_state(p, old, TOPIC_STATE_KEPT_UNTIL,
                  arena_printf(&p->arena, "%" PRId64, deleted_ms + RETAINED_MS));
    x->retained++;
}

/* The internal topic is replaced only if each site has created its own. Personal data is not
 * retained, because without its contract it could be neither masked nor erased. A mask
 * that was added since the last copy shows only in the summary that the deletion has left. */
static void remove_topic(struct importing *x, const struct imported_topic *t)
{
    const struct view_topic *origin = view_contract_origin(x->p->v, t->old);
    struct row mask = deleted_mask_key(x->p, origin ? origin : t->old);
    bool is_dropped = t->old->internal ||
                      (origin && contract_has_personal_data(origin->contract)) ||
                      import_get(x, &mask);
    delete_parts(x, t, TABLE_CONFIG, is_dropped);
    delete_parts(x, t, TABLE_HISTORY, is_dropped);
    if (!is_dropped) {
        retain(x, t);
        return;
    }
    delete_partitions(x, t, 0);
    tier_topic_removed(x->p, t->old);
}

static void end_retention(struct importing *x, const struct imported_topic *t)
{
    static const enum topic_state keys[] = {TOPIC_STATE_RETAINED, TOPIC_STATE_KEPT_BY,
                                            TOPIC_STATE_KEPT_UNTIL};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        struct row r = topic_state_row(t->id, keys[i], SLICE_NULL);
        if (!import_get(x, &r))
            facts_delete_any(&x->p->facts, &r);
    }
}

/* --- the whole topic --- */

static bool is_complete(struct importing *x, const struct imported_topic *t,
                        const struct row *topic)
{
    const struct cell *c = topic->cell;
    struct row until = topic_state_row(t->id, TOPIC_STATE_KEPT_UNTIL, SLICE_NULL),
               version = row_new(TABLE_HISTORY);
    version.cell[HISTORY_TOPIC].b = t->id;
    version.cell[HISTORY_VERSION] = c[TOPIC_VERSION];
    if (t->old && !t->old->is_retained && !t->lost_name && !slice_eq(t->old->name, c[TOPIC_NAME].b))
        return false;
    if (c[TOPIC_NAME].b.p[0] == TOPIC_KEPT_MARK &&
        (!import_get(x, &until) || slice_to_int(until.cell[CONFIG_VALUE].b, INT64_MAX / 16) <= 0))
        return false;
    return c[TOPIC_DOCUMENT].b.n == 0 ||
           (import_get(x, &version) &&
            slice_eq(version.cell[HISTORY_SCHEMA].b, c[TOPIC_SCHEMA].b) &&
            slice_eq(version.cell[HISTORY_EXAMPLES].b, c[TOPIC_EXAMPLES].b));
}

void import_topic(struct importing *x, const struct imported_topic *t)
{
    const struct view_topic *old = t->old;
    struct row topic = topic_key(old ? old->name : SLICE_NULL), shape = shape_key(t->id);
    bool exists =
        t->row ? site_copy_read(t->row, &topic) : old && !t->lost_name && import_get(x, &topic);
    bool is_changed = t->row || t->lost_name || t->gains_parts || t->loses_parts;
    if (old && is_changed && old->tiering.on) /* the change may turn tiering off */
        placing_state(x->p, old, TOPIC_STATE_WAS_TIERED, "1");
    if (!exists) {
        if (import_require(x, !t->gains_parts, "a row belongs to no topic") && old && t->lost_name)
            remove_topic(x, t);
        return;
    }
    bool has_shape = import_get(x, &shape);
    if (!import_require(x, (old || has_shape) && is_complete(x, t, &topic),
                        "a topic is incomplete"))
        return;
    if (!old)
        tier_topic_imported(x->p, t->id);
    if (old && old->is_retained)
        end_retention(x, t);
    if ((has_shape && follow_shape(x, t, &topic, &shape)) || is_changed)
        put_named(x, &topic);
}
