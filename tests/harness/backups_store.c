/* The store of the backups with its faults, and the stores and files that the commands open. */
#include "harness/backups.h"

#include "commands/backup/location/location.h"
#include "harness/cluster_plant.h"
#include "objectstore/tier/tierstore.h"
#include "os/clock.h"

#include <stdio.h>

enum {
    BUCKET_OPS_MAX = 128,     /* in flight, of one location */
    SNAPSHOT_ONE_IN = 60,     /* writes */
    BACKUP_FAULT_ONE_IN = 2,  /* periods */
    BACKUP_PERIOD_US = 600000 /* at most */
};

/* ---- Faults ---- */

static void go_back_if_due(struct cluster *c, struct backup_store *s)
{
    if (!s->back_us || c->now_us < s->back_us || c->now_us >= backups->first->faults_end_us)
        return;
    cluster_trace(c, "the store of the backups goes back in time");
    sim_store_go_back(&s->objects, &s->past, "");
    s->back_us = 0;
    s->rollbacks++;
    s->went_back_last = true;
    records_free(&s->kept);
    records_of_backup(s, NULL, &s->kept);
}

void backup_store_faults_tick(struct cluster *c, struct backup_store *s)
{
    static const char *const text[BACKUP_STORE_FAULTS] = {"is well", "is slow",  "is down",
                                                          "is full", "is flaky", "drops writes"};
    if (c->now_us >= c->faults_end_us) {
        s->fault = BACKUP_STORE_WELL;
        return;
    }
    go_back_if_due(c, s);
    if (c->now_us < s->until_us)
        return;
    enum backup_store_fault before = s->fault;
    s->fault = cluster_random(c, BACKUP_FAULT_ONE_IN)
                   ? BACKUP_STORE_WELL
                   : (enum backup_store_fault)cluster_between(c, 1, BACKUP_STORE_FAULTS - 1);
    s->until_us = c->now_us + cluster_between(c, 0, BACKUP_PERIOD_US);
    if (s->fault != before)
        cluster_trace(c, "the store of the backups %s", text[s->fault]);
}

void backup_store_free(struct backup_store *s)
{
    sim_store_free(&s->objects);
    sim_store_free(&s->past);
    records_free(&s->kept);
}

/* It may go back by a few requests, or by several runs. */
static void perhaps_take_snapshot(struct cluster *c, struct backup_store *s)
{
    /* At the usual rate, hundreds of histories can pass before this bug does harm. */
    bool is_sought = cluster_planted((enum plant)PLANT_STORE_NOT_CHECKED);
    if (s->back_us || cluster_random(c, is_sought ? SNAPSHOT_ONE_IN / 8 : SNAPSHOT_ONE_IN))
        return;
    sim_store_snapshot(&s->objects, &s->past);
    s->back_us = c->now_us + cluster_between(c, 0, cluster_random(c, 4) ? 20000 : 4000000);
}

/* ---- The executor of a location ---- */

struct sim_executor {
    struct tier_executor executor; /* the first member */
    struct backup_store *store;
    struct cluster *c; /* NULL: there are no delays or faults */
    char prefix[BACKUPS_LOCATION_BYTES];
    struct {
        struct tier_op *op; /* owned */
        int64_t due_us;
    } flight[BUCKET_OPS_MAX];
    size_t n;
};

static void remove_prefixes(const struct sim_executor *e, struct tier_op *op)
{
    struct bytes names = {0};
    for (struct slice rest = buf_bytes(op->body); slice_take(&rest, e->prefix);) {
        size_t n = (size_t)(slice_find(rest, '\n') - rest.p) + 1;
        bytes_add(&names, rest.p, n);
        rest = slice_from(rest, n);
    }
    buf_unref(op->body);
    op->body = buf_from(names.p, names.n);
    bytes_free(&names);
}

static void execute_in_location(const struct sim_executor *e, struct tier_op *op)
{
    char name[TIER_OP_NAME_MAX];
    memcpy(name, op->name, sizeof name);
    (void)snprintf(op->name, sizeof op->name, "%s%.400s", e->prefix, name);
    sim_store_execute(&e->store->objects, op);
    memcpy(op->name, name, sizeof name);
    if (op->kind == TIER_OP_LIST)
        remove_prefixes(e, op);
    tier_op_verify(op);
}

static void execute_with_faults(const struct sim_executor *e, struct tier_op *op)
{
    struct backup_store *s = e->store;
    bool is_put = op->kind == TIER_OP_PUT;
    s->operations++;
    go_back_if_due(e->c, s);
    cluster_note(e->c, op->name, strlen(op->name));
    if (s->fault == BACKUP_STORE_DOWN || (s->fault == BACKUP_STORE_FULL && is_put)) {
        tier_op_fail(op, s->fault == BACKUP_STORE_DOWN ? TIER_UNAVAILABLE : TIER_FULL,
                     "a simulated fault");
        return;
    }
    if (is_put)
        perhaps_take_snapshot(e->c, s);
    if (is_put && strchr(op->name, '/'))
        s->went_back_last = false;
    s->objects.drops_puts = is_put && s->fault == BACKUP_STORE_DROPS && cluster_random(e->c, 2);
    s->dropped += s->objects.drops_puts;
    if (is_put || op->kind == TIER_OP_DELETE)
        cluster_trace(e->c, "the store %s %s %s%s", s->objects.drops_puts ? "drops" : "executes",
                      tier_op_kind_name(op->kind), e->prefix, op->name);
    execute_in_location(e, op);
    s->objects.drops_puts = false;
    op->was_read_back = is_put && cluster_planted((enum plant)PLANT_DROPPED_WRITE_BELIEVED);
    if (s->fault == BACKUP_STORE_FLAKY && cluster_random(e->c, 2))
        tier_op_fail(op, TIER_UNAVAILABLE, "the response was lost");
}

static void executor_start(struct tier_executor *executor, struct tier_op *op)
{
    struct sim_executor *e = (struct sim_executor *)executor;
    int64_t most_us = e->store->fault == BACKUP_STORE_SLOW ? 200000 : 4000;
    ASSERT(e->n < BUCKET_OPS_MAX);
    e->flight[e->n].op = op;
    e->flight[e->n++].due_us = e->c ? e->c->now_us + cluster_between(e->c, 200, most_us) : 0;
}

static struct tier_op *executor_next(struct tier_executor *executor)
{
    struct sim_executor *e = (struct sim_executor *)executor;
    size_t first = 0;
    ASSERT(e->n > 0);
    for (size_t i = 1; i < e->n; i++)
        first = e->flight[i].due_us < e->flight[first].due_us ? i : first;
    struct tier_op *op = e->flight[first].op;
    if (!e->c) {
        execute_in_location(e, op);
    } else if (process_survives_call()) {
        while (e->c->now_us < e->flight[first].due_us)
            process_wait(e->flight[first].due_us);
        execute_with_faults(e, op);
    } else {
        tier_op_fail(op, TIER_UNAVAILABLE, "the command was killed");
    }
    e->flight[first] = e->flight[--e->n];
    return op;
}

static int64_t executor_now_ms(struct tier_executor *executor)
{
    return ((struct sim_executor *)executor)->c ? clock_monotonic_ms() : 0;
}

static void executor_pause(struct tier_executor *executor, int64_t ms)
{
    (void)executor;
    clock_pause_ms(ms);
}

static void executor_close(struct tier_executor *executor)
{
    struct sim_executor *e = (struct sim_executor *)executor;
    while (e->n > 0)
        tier_op_free(e->flight[--e->n].op);
    mem_free(e);
}

static struct location *open_location(struct backup_store *s, struct cluster *c,
                                      const char *address, bool writes)
{
    struct sim_executor *e = MEM_NEW(struct sim_executor);
    e->executor = (struct tier_executor){.start = executor_start,
                                         .next = executor_next,
                                         .now_ms = executor_now_ms,
                                         .pause = executor_pause,
                                         .close = executor_close};
    e->store = s;
    e->c = c;
    (void)snprintf(e->prefix, sizeof e->prefix, "%s/", address);
    return location_over(&e->executor, LOCATION_IN_BUCKET, address, writes);
}

struct location *backup_store_peek(struct backup_store *s, const char *address)
{
    return open_location(s, NULL, address, false);
}

/* ---- What the commands open ---- */

WRAPPED(int, location_open, const struct cli *c, const char *where, bool make,
        struct location **out, struct err *err)
{
    (void)c;
    (void)err;
    *out = open_location(process_self()->store, process_self()->c, where, make);
    return 0;
}

WRAPPED(int, location_open_when_free, const struct cli *c, const char *where, struct location **out,
        struct err *err)
{
    return __wrap_location_open(c, where, false, out, err);
}

/* An operator copies the files that an option names from the store. */
WRAPPED(int, file_read, const char *path, size_t most, struct bytes *out, struct err *err)
{
    const struct sim_object *o = sim_store_find(&process_self()->store->objects, path);
    if (!o || o->is_lost || o->body->n > most)
        return err_set(err, ERR_NOT_FOUND, "%s cannot be read", path);
    bytes_add_slice(out, buf_bytes(o->body));
    return 0;
}

/* A recovery searches the tier of the cluster that it recovers. */
WRAPPED(int, tierstore_new, struct tierstore **out, const struct tierstore_config *config,
        struct err *err)
{
    (void)config;
    (void)err;
    *out = (struct tierstore *)process_self()->c->plain_store;
    return 0;
}

WRAPPED(void, tierstore_execute, struct tierstore *s, struct tier_op *op)
{
    sim_store_execute((struct sim_store *)s, op);
    tier_op_verify(op);
}

WRAPPED(void, tierstore_free, struct tierstore *s)
{
    (void)s;
}
