#include "commands/recover/tier_search.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "os/clock.h"
#include "tier/adopt.h"
#include "tier/find.h"
#include "tier/lineage.h"
#include "tier/piece.h"

#include <stdio.h>
#include <stdlib.h>

enum { TRIES_MAX = 3, TRY_PAUSE_MS = 300, ROOTS_MAX = 100000, PARTITION_PAGES_MAX = 1000000 };

struct block {
    struct tier_op *op; /* owned; the GET that has read it */
};

/* The roots of one partition. */
struct roots {
    struct tierstore *store;
    char prefix[TIER_PREFIX_MAX];
    struct partition_tier row;
    int32_t least_epoch;               /* earlier roots may be of an abandoned history */
    struct history_chain history;      /* in the catalogue */
    const struct recover_replica *log; /* the chosen one; NULL: none, or its epochs are a pair's */
    bool has_own;                      /* the row's root is among them */
    struct tier_entry *newer;          /* owned; than the row's */
    size_t n, cap;
    struct block *read; /* owned; the blocks of the root that is being examined */
    size_t read_n, read_cap;
    struct err failure; /* of the last block that could not be read */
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

/* Returns the name above which the listing continues. */
typedef struct slice name_visit(void *arg, struct slice name);

static int list_names(struct tierstore *store, const char *directory, int pages_max,
                      name_visit *visit, void *arg, struct err *err)
{
    char after[TIER_NAME_MAX] = "";
    for (int pages = 0; pages < pages_max; pages++) {
        struct tier_op *op = tier_op_new(TIER_OP_LIST, directory);
        memcpy(op->after, after, sizeof after);
        int rc = execute(store, op, err);
        struct slice rest = rc == 0 && op->body != NULL ? buf_bytes(op->body) : SLICE_NULL;
        for (const uint8_t *end; rest.n > 0 && (end = memchr(rest.p, '\n', rest.n)) != NULL;) {
            struct slice name = slice_of(rest.p, (size_t)(end - rest.p)), passed = visit(arg, name);
            (void)snprintf(after, sizeof after, "%.*s", SLICE_FMT(passed));
            rest = slice_from(rest, name.n + 1);
        }
        bool has_more = rc == 0 && op->has_more;
        tier_op_free(op);
        if (!has_more)
            return rc;
    }
    return err_set(err, ERR_LIMIT, "the tier has more than %d names in %s",
                   pages_max * TIER_LIST_NAMES, directory);
}

/* ---- one partition ---- */

static struct slice note_root(void *arg, struct slice name)
{
    struct roots *r = arg;
    struct slice rest = name;
    struct tier_entry own = tier_entry_of_row(&r->row), root;
    if (!slice_take(&rest, r->prefix) || !tier_name_parse(rest, &root))
        return name;
    r->has_own |= tier_name_eq(&root, &own);
    if (root.leader_epoch < r->least_epoch || !tier_root_is_newer(&root, &own) ||
        (r->n > 0 && tier_name_eq(&root, &r->newer[r->n - 1])))
        return name;
    MEM_ROOM(r->newer, r->n, r->cap, 4);
    r->newer[r->n++] = root;
    return name;
}

/* The names ascend by epoch and version, so the newest root is the last. */
static int list_roots(struct roots *r, struct err *err)
{
    char directory[TIER_NAME_MAX];
    (void)snprintf(directory, sizeof directory, "%s" TIER_ROOTS, r->prefix);
    return list_names(r->store, directory, ROOTS_MAX / TIER_LIST_NAMES, note_root, r, err);
}

/* Reads a block of this file. ERR_CORRUPT: it is missing or damaged. */
static int read_block(struct roots *r, const struct tier_entry *file,
                      const struct tier_entry *block, struct slice *out, struct err *err)
{
    char name[TIER_NAME_MAX];
    for (size_t i = r->read_n; i-- > 0;)
        if (memcmp(r->read[i].op->digest, block->digest, sizeof block->digest) == 0) {
            *out = buf_bytes(r->read[i].op->body);
            return 0;
        }
    for (int copy = 0; copy < (file->level == TIER_LEVEL_OBJECT ? 1 : 2); copy++) {
        tier_name(r->prefix, file, copy == 1, name);
        struct tier_op *op = tier_op_new(TIER_OP_GET, name);
        tier_op_select_block(op, block);
        int rc = execute(r->store, op, err);
        if (op->status == TIER_OK && op->body != NULL) {
            MEM_ROOM(r->read, r->read_n, r->read_cap, 4);
            r->read[r->read_n++].op = op;
            *out = buf_bytes(op->body);
            return 0;
        }
        tier_op_free(op);
        if (rc != 0)
            return rc;
    }
    tier_name(r->prefix, file, false, name);
    return err_set(err, ERR_CORRUPT, "all copies of %s in the tier are damaged", name);
}

static enum tier_result get_block(void *arg, const struct tier_entry *entry, struct slice *out)
{
    struct roots *r = arg;
    return read_block(r, entry, entry, out, &r->failure) == 0 &&
                   tier_block_is_valid(*out, entry->level)
               ? TIER_FOUND
               : TIER_FAILED;
}

/* Like the next two functions, it sets r->failure if the store does not respond. */
static bool find(struct roots *r, const struct partition_tier *row, int64_t offset, uint8_t level,
                 struct tier_place *out)
{
    return tier_find(&(struct tier_source){get_block, r}, row,
                     (struct tier_query){.offset = offset, .least_ms = INT64_MIN, .level = level},
                     out) == TIER_FOUND;
}

/* Does the store have this row's objects for these offsets? */
static bool has_objects(struct roots *r, const struct partition_tier *row, int64_t first,
                        int64_t end)
{
    char name[TIER_NAME_MAX];
    struct tier_place at;
    bool exists = true;
    for (int64_t offset = max_i64(first, row->start); exists && offset < min_i64(end, row->end);
         offset = at.entry.end) {
        if (!find(r, row, offset, TIER_LEVEL_OBJECT, &at))
            return false;
        if (at.is_gap)
            continue;
        tier_name(r->prefix, &at.entry, false, name);
        struct tier_op *op = tier_op_new(TIER_OP_GET, name);
        exists = execute(r->store, op, &r->failure) == 0 && op->status == TIER_OK;
        tier_op_free(op);
    }
    return exists;
}

/* A root does not have the epoch of its last batch. -1: that batch is lost. */
static int32_t read_last_epoch(struct roots *r, const struct partition_tier *row)
{
    struct tier_place at;
    struct tier_batches last;
    struct log_batch batch;
    struct slice piece, bytes;
    return find(r, row, row->end - 1, TIER_LEVEL_PIECE, &at) && !at.is_gap &&
                   read_block(r, &at.object, &at.entry, &piece, &r->failure) == 0 &&
                   tier_piece_range(piece, row->end - 1, INT64_MAX, 1, &last) &&
                   tier_batch_take(&last.bytes, &bytes, &batch)
               ? batch.epoch
               : -1;
}

/* A commit deletes the previous root, so the oldest one is committed unless it is the first. */
static bool may_be_orphan(const struct roots *r, size_t i)
{
    uint64_t first_version = r->row.version > 0 ? r->row.version + 1 : 2; /* row 1 has no root */
    return i > 0 || r->has_own ||
           (r->row.root.size_bytes == 0 && r->newer[i].version <= first_version);
}

/* A disk from a snapshot repeats epochs, so a root of an abandoned history can have a later one. */
static bool is_kept(const struct roots *r, struct slice root, int64_t end)
{
    struct tier_block block;
    return tier_block_open(root, &block) && tier_root_kept_end(&block, &r->history) >= end;
}

/* A later leader would have continued after a committed root. */
static bool is_overtaken(const struct roots *r, const struct partition_tier *row)
{
    return r->log != NULL && r->log->epoch > row->root.leader_epoch && r->log->end < row->end &&
           r->log->start <= r->row.end;
}

/* Leaves *out alone if r->newer[i] is of no use, like an orphan whose objects a sweep has begun to
 * delete. ERR_CORRUPT: neither copy is intact. */
static int adopt(struct roots *r, size_t i, struct partition_tier *out, struct err *err)
{
    const struct tier_entry *root = &r->newer[i];
    struct partition_tier row;
    struct slice bytes = SLICE_NULL;
    int rc = read_block(r, root, root, &bytes, err);
    bool fits = rc == 0 && tier_adopt(&r->row, root, bytes, &row) && is_kept(r, bytes, row.end) &&
                !is_overtaken(r, &row) &&
                (!may_be_orphan(r, i) || has_objects(r, &row, r->row.end, row.end));
    if (fits && row.last_epoch < 0)
        row.last_epoch = read_last_epoch(r, &row);
    while (r->read_n > 0)
        tier_op_free(r->read[--r->read_n].op);
    if (r->failure.code == ERR_UNAVAILABLE)
        return err_set(err, ERR_UNAVAILABLE, "%s", r->failure.msg);
    if (fits)
        *out = row;
    return rc;
}

/* While the row's root exists, a newer one may be an orphan, and a deletion of its objects may yet
 * take effect. It must not take the place of records that the log has. */
static bool is_needed(const struct roots *r, const struct recover_replica *log,
                      const struct partition_tier *row)
{
    return !r->has_own || log == NULL || log->start > r->row.end ||
           !recover_continues_tier(log, row);
}

/* The row's root is missing and has no successor, as when the lost nodes deleted all tiered
 * records. The row stays, because the store may only be incomplete. */
static void note_missing(struct tier_search *s, const struct view_topic *t, int32_t number,
                         const struct partition_tier *row, const struct recover_replica *log)
{
    int64_t end = recover_continues_tier(log, row) ? min_i64(log->start, row->end) : row->end;
    if (row->root.size_bytes > 0 && row->start < end)
        bytes_printf(&s->missing, "  %.*s/%d: offsets %lld to %lld\n", SLICE_FMT(t->name), number,
                     (long long)row->start, (long long)end - 1);
}

/* A log that does not continue the tier is emptied, although the store may have lost its records.
 */
static void note_last_copy(struct tier_search *s, struct roots *r, const struct view_topic *t,
                           const struct partition_tier *row, const struct recover_replica *log)
{
    if (log != NULL && !recover_continues_tier(log, row) &&
        !has_objects(r, row, log->start, log->end))
        bytes_printf(&s->last_copies, "  %.*s/%d: offsets %lld to %lld\n", SLICE_FMT(t->name),
                     log->partition, (long long)max_i64(log->start, row->start),
                     (long long)min_i64(log->end, row->end) - 1);
    while (r->read_n > 0)
        tier_op_free(r->read[--r->read_n].op);
}

static int search_partition(struct tier_search *s, struct roots *r, const struct recovery *plan,
                            const struct view_topic *t, int32_t number, struct err *err)
{
    struct partition_tier row = {0};
    struct partition_history history = view_history(t, number);
    r->least_epoch = history.n > 0 ? history.change[history.n - 1].leader_epoch : 0;
    view_history_chain(t, number, &r->history);
    /* A pending change has neither its offset nor its final ID, so it would reject every root. */
    r->history.n -= history.n - history_settled_count(history);
    int rc = list_roots(r, err);
    for (size_t i = r->n; i-- > 0 && row.version == 0 && (rc == 0 || rc == ERR_CORRUPT);) {
        int failure = adopt(r, i, &row, err);
        rc = failure != 0 ? failure : rc;
    }
    const struct recover_replica *log = recover_partition(plan, t, number).log;
    if (rc == 0 && row.version == 0 && !r->has_own)
        note_missing(s, t, number, &r->row, log);
    if (rc == 0 && !plan->read_only)
        note_last_copy(s, r, t, row.version > 0 ? &row : &r->row, log);
    if (row.version > 0 && is_needed(r, log, &row)) {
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
            r.log = view->site.version == 0 ? recover_partition(plan, t, k).log : NULL;
            tier_prefix(view->cluster_id, &t->id, k, r.prefix);
            int failure = search_partition(s, &r, plan, t, k, err);
            mem_free(r.newer);
            mem_free(r.read);
            rc = failure != 0 ? failure : rc;
            if (rc != 0 && rc != ERR_CORRUPT)
                return rc;
        }
    }
    return rc;
}

/* ---- partitions that the catalogue lacks ---- */

struct inventory {
    const struct view *view;
    struct tier_search *search;
    char passed[TIER_NAME_MAX]; /* sorts after all names of the last partition that was seen */
};

/* The cluster deletes the objects of a removed topic itself. */
static bool is_being_purged(const struct view *view, const struct topic_id *id)
{
    for (size_t i = 0; i < view->tier_purges_n; i++)
        if (memcmp(view->tier_purge[i].topic.bytes, id->bytes, sizeof id->bytes) == 0)
            return true;
    return false;
}

static struct slice note_partition(void *arg, struct slice name)
{
    struct inventory *v = arg;
    struct slice rest = slice_from(name, v->view->cluster_id.n + 1);
    struct topic_id id;
    struct tier_entry entry;
    char prefix[TIER_PREFIX_MAX];
    size_t n, digits = 2 * sizeof id.bytes;
    if (rest.n < digits || !hex_get(slice_of(rest.p, digits), id.bytes, sizeof id.bytes, &n))
        return name;
    rest = slice_from(rest, digits);
    int32_t number = slice_take(&rest, "/") ? (int32_t)slice_take_int(&rest, INT32_MAX - 1) : -1;
    if (number < 0 || !slice_take(&rest, "/") || !tier_name_parse(rest, &entry))
        return name;
    tier_prefix(v->view->cluster_id, &id, number, prefix);
    if (strncmp(v->passed, prefix, strlen(prefix)) == 0)
        return slice_str(v->passed);
    (void)snprintf(v->passed, sizeof v->passed, "%sz", prefix);
    const struct view_topic *t = view_topic_by_id(v->view, &id);
    struct tier_search *s = v->search;
    if (t == NULL ? is_being_purged(v->view, &id) : number < t->partitions_n)
        return slice_str(v->passed);
    if (t == NULL)
        bytes_printf(&s->unknown, "  %s: an unknown topic\n", prefix);
    else
        bytes_printf(&s->unknown, "  %s: %.*s/%d\n", prefix, SLICE_FMT(t->name), number);
    MEM_ROOM(s->unknown_key, s->unknown_n, s->unknown_cap, 16);
    s->unknown_key[s->unknown_n++] = (struct recover_replica){.topic = id, .partition = number};
    return slice_str(v->passed);
}

static int find_unknown(struct tier_search *s, struct tierstore *store, const struct view *view,
                        struct err *err)
{
    struct inventory v = {.view = view, .search = s};
    char directory[TIER_PREFIX_MAX];
    (void)snprintf(directory, sizeof directory, "%.*s/", SLICE_FMT(view->cluster_id));
    return list_names(store, directory, PARTITION_PAGES_MAX, note_partition, &v, err);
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
    if ((rc == 0 || rc == ERR_CORRUPT) && !plan->read_only) {
        int failure = find_unknown(s, store, view, err);
        rc = failure != 0 ? failure : rc;
    }
    tierstore_free(store);
    if (s->n > 0)
        qsort(s->found, s->n, sizeof *s->found, recover_replica_compare);
    if (s->unknown_n > 0)
        qsort(s->unknown_key, s->unknown_n, sizeof *s->unknown_key, recover_replica_compare);
    plan->tier = s->found;
    plan->tiers_n = s->n;
    return rc;
}

void tier_search_free(struct tier_search *s)
{
    mem_free(s->found);
    mem_free(s->unknown_key);
    bytes_free(&s->unknown);
    bytes_free(&s->missing);
    bytes_free(&s->last_copies);
    *s = (struct tier_search){0};
}
