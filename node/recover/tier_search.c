#include "recover/tier_search.h"

#include "base/mem.h"
#include "os/clock.h"
#include "tier/adopt.h"

#include <stdio.h>
#include <stdlib.h>

enum { TRIES_MAX = 3, TRY_PAUSE_MS = 300, ROOTS_MAX = 100000 };

/* The roots of one partition. */
struct roots {
    struct tierstore *store;
    char prefix[TIER_PREFIX_MAX];
    struct partition_tier row;
    int32_t least_epoch;      /* earlier roots may be of an abandoned history */
    bool has_own;             /* the row's root is among them */
    struct tier_entry *newer; /* owned; than the row's */
    size_t n, cap;
};

/* Fails unless the store has responded, if only that the object is missing or damaged. */
static int execute(struct tierstore *store, struct tier_op *op, struct err *err)
{
    const struct tier_op request = *op;
    for (int tries = 1;; tries++) {
        tierstore_execute(store, op);
        if (op->status == TIER_OK ||
            (op->kind == TIER_OP_GET && (op->status == TIER_MISSING || op->status == TIER_DAMAGED)))
            return 0;
        if (op->status != TIER_UNAVAILABLE || tries == TRIES_MAX)
            return err_set(err, ERR_UNAVAILABLE, "the tier cannot be read: %s", op->message);
        buf_unref(op->body);
        *op = request;
        clock_pause_ms(TRY_PAUSE_MS);
    }
}

/* Without this, a wrong store would seem to have no records. */
static int find_marker(struct tierstore *store, const char *location, const struct view *view,
                       struct err *err)
{
    char name[TIER_NAME_MAX];
    tier_store_marker_name(view->cluster_id, view->tier_store_id, name);
    struct tier_op *op = tier_op_new(TIER_OP_GET, name);
    int rc = execute(store, op, err);
    if (rc == 0 && op->status != TIER_OK)
        rc = err_set(err, ERR_NOT_FOUND, "%s is not this cluster's tier store: it has no %s",
                     location, name);
    tier_op_free(op);
    return rc;
}

/* ---- one partition ---- */

static void note_name(struct roots *r, struct slice name)
{
    struct tier_entry own = tier_entry_of_row(&r->row), root;
    if (!slice_take(&name, r->prefix) || !tier_name_parse(name, &root))
        return;
    r->has_own |= tier_name_eq(&root, &own);
    if (root.leader_epoch < r->least_epoch || !tier_root_is_newer(&root, &own) ||
        (r->n > 0 && tier_name_eq(&root, &r->newer[r->n - 1])))
        return;
    MEM_ROOM(r->newer, r->n, r->cap, 4);
    r->newer[r->n++] = root;
}

/* The names ascend by epoch and version, so the newest root is the last. */
static int list_roots(struct roots *r, struct err *err)
{
    char directory[TIER_NAME_MAX], after[TIER_NAME_MAX] = "";
    (void)snprintf(directory, sizeof directory, "%s" TIER_ROOTS, r->prefix);
    for (int pages = 0; pages < ROOTS_MAX / TIER_LIST_NAMES; pages++) {
        struct tier_op *op = tier_op_new(TIER_OP_LIST, directory);
        memcpy(op->after, after, sizeof after);
        int rc = execute(r->store, op, err);
        struct slice rest = rc == 0 && op->body != NULL ? buf_bytes(op->body) : SLICE_NULL;
        for (const uint8_t *end; rest.n > 0 && (end = memchr(rest.p, '\n', rest.n)) != NULL;) {
            struct slice name = slice_of(rest.p, (size_t)(end - rest.p));
            note_name(r, name);
            (void)snprintf(after, sizeof after, "%.*s", SLICE_FMT(name));
            rest = slice_from(rest, name.n + 1);
        }
        bool has_more = rc == 0 && op->has_more;
        tier_op_free(op);
        if (!has_more)
            return rc;
    }
    return err_set(err, ERR_LIMIT, "the tier has more than %d names in %s", ROOTS_MAX, directory);
}

/* Leaves *out alone if the root is of no use. ERR_CORRUPT: neither copy is intact. */
static int adopt(const struct roots *r, const struct tier_entry *root, struct partition_tier *out,
                 struct err *err)
{
    char name[TIER_NAME_MAX];
    for (int copy = 0; copy < 2; copy++) {
        tier_name(r->prefix, root, copy == 1, name);
        struct tier_op *op = tier_op_new(TIER_OP_GET, name);
        op->size_bytes = root->block_bytes;
        memcpy(op->digest, root->digest, sizeof op->digest);
        int rc = execute(r->store, op, err);
        bool is_intact = op->status == TIER_OK;
        if (is_intact)
            (void)tier_adopt(&r->row, root, buf_bytes(op->body), out);
        tier_op_free(op);
        if (rc != 0 || is_intact)
            return rc;
    }
    tier_name(r->prefix, root, false, name);
    return err_set(err, ERR_CORRUPT, "both copies of %s in the tier are damaged", name);
}

/* While the row's root exists, a newer one may be an orphan whose objects a sweep has begun to
 * delete. It must not take the place of records that the log has. */
static bool is_needed(const struct roots *r, const struct recover_replica *log,
                      const struct partition_tier *row)
{
    return !r->has_own || log == NULL || log->start > r->row.end || log->end < row->end;
}

static int search_partition(struct tier_search *s, struct roots *r, const struct recovery *plan,
                            const struct view_topic *t, int32_t number, struct err *err)
{
    struct partition_tier row = {0};
    struct partition_history history = view_history(t, number);
    r->least_epoch = history.n > 0 ? history.change[history.n - 1].leader_epoch : 0;
    int rc = list_roots(r, err);
    for (size_t i = r->n; i-- > 0 && row.version == 0 && (rc == 0 || rc == ERR_CORRUPT);) {
        int failure = adopt(r, &r->newer[i], &row, err);
        rc = failure != 0 ? failure : rc;
    }
    if (row.version > 0 && is_needed(r, recover_partition(plan, t, number).log, &row)) {
        MEM_ROOM(s->found, s->n, s->cap, 16);
        s->found[s->n++] = (struct recover_tier){{.topic = t->id, .partition = number}, row};
    }
    return rc;
}

/* ---- all partitions ---- */

/* The lost nodes may have turned tiering on for a topic that this catalogue knows without it. */
static int find_use(struct tierstore *store, const struct view *view, const struct view_topic *t,
                    bool *is_used, struct err *err)
{
    char prefix[TIER_PREFIX_MAX];
    *is_used = recover_uses_tier(t);
    if (*is_used || t->internal || t->kind != TOPIC_PLAIN || t->cleanup != CLEANUP_DELETE)
        return 0;
    tier_prefix(view->cluster_id, &t->id, -1, prefix);
    struct tier_op *op = tier_op_new(TIER_OP_LIST, prefix);
    int rc = execute(store, op, err);
    *is_used = rc == 0 && op->body != NULL && op->body->n > 0;
    tier_op_free(op);
    return rc;
}

static int search_all(struct tier_search *s, struct tierstore *store, const struct view *view,
                      const struct recovery *plan, struct err *err)
{
    int rc = 0;
    for (size_t i = 0; i < view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(view, i);
        bool is_used;
        if (find_use(store, view, t, &is_used, err) != 0)
            return ERR_UNAVAILABLE;
        for (int32_t k = 0; k < t->partitions_n && is_used; k++) {
            struct roots r = {.store = store, .row = view_tier(t, k)};
            tier_prefix(view->cluster_id, &t->id, k, r.prefix);
            int failure = search_partition(s, &r, plan, t, k, err);
            mem_free(r.newer);
            rc = failure != 0 ? failure : rc;
            if (rc != 0 && rc != ERR_CORRUPT)
                return rc;
        }
    }
    return rc;
}

int tier_search_run(struct tier_search *s, const struct tierstore_config *config,
                    const struct view *view, struct recovery *plan, struct err *err)
{
    struct tierstore *store;
    int rc = tierstore_new(&store, config, err);
    if (rc != 0)
        return rc;
    rc = view->tier_store_id != 0 ? find_marker(store, config->location, view, err) : 0;
    rc = rc != 0 ? rc : search_all(s, store, view, plan, err);
    tierstore_free(store);
    if (s->n > 0)
        qsort(s->found, s->n, sizeof *s->found, recover_replica_compare);
    plan->tier = s->found;
    plan->tiers_n = s->n;
    return rc;
}

void tier_search_free(struct tier_search *s)
{
    mem_free(s->found);
    *s = (struct tier_search){0};
}
