/* A recovery after a lost majority. The survivors' disks and catalogues, the tier and the backups
 * are copied at one moment of the history, which goes on. The recovery is played afterwards. */
#include "harness/backups.h"

#include "cli/internal.h"
#include "commands/backup/backup.h"
#include "commands/recover/survivor_plan.h"
#include "commands/recover/tier_search.h"
#include "harness/damage.h"
#include "harness/tiered.h"

enum {
    RECOVERY_ATTEMPTS_MAX = 5,
    RECOVERY_POLL_US = 200000,
    RECOVERY_POLLS_MAX = 150,
    RECOVERY_JOB_CALLS = 800,
};

struct disaster {
    struct sim_process process; /* the first member */
    int site;
    struct surviving_node {
        int at;
        struct sim_disk *disk;
        struct bytes image;
        uint64_t incarnation, last_epoch;
        struct catalogue *catalogue;
    } node[CLUSTER_NODES_MAX];
    struct survivor survivor[CLUSTER_NODES_MAX];
    size_t n;
    struct bytes audit;
    struct sim_store tier;
    struct backup_store store;
    const char *location;
    struct record_set held;      /* by the cluster, at that moment */
    struct record_set surviving; /* of those, in a surviving log or in the tier */
    int64_t created_ms[BACKUPS_TOPICS_MAX];
    bool has_one_history;
};

/* ---- The disaster ---- */

/* A transaction survives if its marker does. */
static void note_surviving_log(struct cluster *c, struct disaster *d, struct sim_node *n,
                               const struct partition *p)
{
    struct record_set log = {0};
    int64_t durable = plog_durable_offset(p->log);
    records_of_replica(c, n, p, &log);
    EACH_RECORD(r, &log)
    {
        if (r->offset >= plog_start_offset(p->log) && !r->is_aborted && records_find(&d->held, r) &&
            durable >= (r->is_transactional ? p->high_watermark : r->offset + 1))
            records_add(&d->surviving, r);
    }
    records_free(&log);
}

static void note_surviving_records(struct cluster *c, struct disaster *d)
{
    const struct view *v = catalogue_view(c->truth);
    records_of_cluster(c, &d->held);
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        d->created_ms[known_topic(t->name) - backups->topic] = t->created_ms;
        for (int32_t k = 0; k < t->partitions_n && !t->internal; k++) {
            for (size_t s = 0; s < d->n; s++) {
                const struct partition *p = backups_replica(&c->node[d->node[s].at], t, k);
                if (p)
                    note_surviving_log(c, d, &c->node[d->node[s].at], p);
            }
        }
    }
    view_unref(v);
    EACH_RECORD(r, &d->held)
    {
        if (!r->is_aborted &&
            r->offset < view_tier(backups_topic(c, r->topic->name), r->partition).end)
            records_add(&d->surviving, r);
    }
    records_sort(&d->surviving);
}

static bool can_be_copied(const struct sim_node *n)
{
    return n->core ? !member_is_applying(n->core) && !catalogue_staged(member_catalogue(n->core))
                   : n->image.n > 0;
}

static void copy_node(struct cluster *c, const struct sim_node *n, struct surviving_node *out)
{
    *out = (struct surviving_node){.at = n->at,
                                   .disk = sim_disk_clone(n->disk, cluster_random(c, 0)),
                                   .incarnation = n->incarnation,
                                   .last_epoch = n->last_epoch};
    sim_disk_power_cut(out->disk);
    if (n->core)
        member_image(n->core, &out->image);
    else
        bytes_add_slice(&out->image, bytes_slice(&n->image));
}

/* The survivors' disks must be intact, and their catalogues must allow a refill. */
static bool can_survive(const struct cluster *c, const struct sim_node *n)
{
    const struct view *v = n->core ? member_view(n->core) : NULL;
    return can_be_copied(n) && !n->wiped && !damage_is_on(c, n) &&
           (!v || v->level == VIEW_LEVEL_LAST);
}

/* A recovery from a tier that has itself lost objects needs the operator's judgement. */
static bool tier_is_intact(const struct cluster *c)
{
    const struct tiered *all = c->tiered;
    for (size_t i = 0; all && i < all->partitions_n; i++)
        if (all->partition[i].is_broken)
            return false;
    return !all || (all->rewinds == 0 && !(c->other && all->goes_back));
}

/* A node that is down or cut off is the most interesting survivor. */
static int choose_survivor(struct cluster *c)
{
    int chosen = (int)cluster_random(c, (uint64_t)c->nodes);
    for (int i = 0; i < c->nodes; i++)
        chosen = c->node[i].viewed < c->node[chosen].viewed && cluster_random(c, 2) ? i : chosen;
    return chosen;
}

struct disaster *disaster_strike(struct cluster *c)
{
    int first = choose_survivor(c);
    int n = (int)cluster_between(c, 1, c->nodes / 2 > 0 ? c->nodes / 2 : 1);
    for (int i = 0; i < n; i++)
        if (c->nodes < 2 || !tier_is_intact(c) || !raft_is_whole(c) ||
            !can_survive(c, &c->node[(first + i) % c->nodes]))
            return NULL;
    struct disaster *d = MEM_NEW(struct disaster);
    d->site = c->site;
    for (; d->n < (size_t)n; d->n++)
        copy_node(c, &c->node[(first + (int)d->n) % c->nodes], &d->node[d->n]);
    cluster_trace(c, "a recovery will be played with %d nodes from node %d on", n, first + 1);
    bytes_add_slice(&d->audit, bytes_slice(&c->audit));
    if (c->tiered)
        sim_store_snapshot(&c->tiered->store.objects, &d->tier);
    sim_store_snapshot(&backups->store.objects, &d->store.objects);
    d->location = backups_location(backups->location);
    d->has_one_history = !c->result->elections && !c->result->snapshots && !c->other;
    note_surviving_records(c, d);
    return d;
}

void disaster_free(struct disaster *d)
{
    if (!d)
        return;
    for (size_t i = 0; i < d->n; i++) {
        if (d->node[i].disk)
            sim_disk_free(d->node[i].disk);
        if (d->node[i].catalogue)
            catalogue_close(d->node[i].catalogue);
        bytes_free(&d->node[i].image);
        survivor_free(&d->survivor[i]);
    }
    bytes_free(&d->audit);
    sim_store_free(&d->tier);
    backup_store_free(&d->store);
    records_free(&d->held);
    records_free(&d->surviving);
    mem_free(d);
}

/* ---- writ recover ---- */

/* As the command does, it reads a copy of the disk. */
static int examine_survivor(struct cluster *c, struct surviving_node *n, struct survivor *out,
                            struct err *err)
{
    struct sim_disk *copy = sim_disk_clone(n->disk, cluster_random(c, 0));
    struct store_config config = cluster_store_config(&c->node[n->at]);
    struct slice state;
    uint64_t index;
    *out = (struct survivor){.id = n->at + 1, .raft_id = n->incarnation};
    int rc = catalogue_open(&n->catalogue, err);
    rc = rc ? rc : member_image_read(bytes_slice(&n->image), &index, &state, err);
    rc = rc ? rc : catalogue_restore(n->catalogue, state, err);
    rc = rc ? rc
            : survivor_list_replicas(out, sim_disk_disk(copy), config, c->now_us / 1000, true, err);
    sim_disk_free(copy);
    if (rc)
        return rc;
    const struct view *v = catalogue_view(n->catalogue);
    out->version = v->version;
    survivor_list_members(out, v);
    view_unref(v);
    return 0;
}

/* Removes the entries that only the lost nodes had. */
static void truncate_audit(struct bytes *audit, uint64_t entries)
{
    struct slice rest = bytes_slice(audit);
    for (; entries > 0; entries--)
        rest = slice_from(rest, (size_t)(slice_find(rest, '\n') - rest.p) + 1);
    audit->n -= rest.n;
}

/* Returns the first voter, whose catalogue is rewritten. */
static struct surviving_node *decide_recovery(struct cluster *c, struct disaster *d)
{
    struct recover_node node[CLUSTER_NODES_MAX];
    struct tier_search search = {0};
    struct recovery plan = {.awaits_restore = true};
    struct err err;
    int rc = 0;
    for (size_t i = 0; i < d->n && rc == 0; i++)
        rc = examine_survivor(c, &d->node[i], &d->survivor[i], &err);
    if (rc) {
        cluster_violation(c, "a survivor cannot be read: %s", err.msg);
        return NULL;
    }
    const struct survivor *newest = survivors_plan(d->survivor, d->n, node, &plan);
    struct surviving_node *first = &d->node[newest - d->survivor];
    const struct view *v = catalogue_view(first->catalogue);
    bool is_possible = v->level == VIEW_LEVEL_LAST && v->site.status.role == SITE_PRIMARY &&
                       !survivors_stranger(newest, d->survivor, d->n);
    backups->recovered_site = d->site;
    backups->recovered_version = v->version;
    if (is_possible && c->plain_store)
        rc = tier_search_run(&search, &(struct tierstore_config){.location = "the tier"}, v, &plan,
                             &err);
    view_unref(v);
    is_possible &= search.missing.n == 0; /* the lost nodes have deleted tiered records */
    struct request *request = request_new(REQUEST_RECOVER);
    request->principal = SLICE_LIT("local:root");
    request->now_ms = c->now_us / 1000;
    for (size_t i = 0; i < sizeof request->random; i++)
        request->random[i] = (uint8_t)cluster_random(c, 256);
    truncate_audit(&d->audit, catalogue_audit_head(first->catalogue).seq);
    if (is_possible && rc == 0)
        rc = recover_catalogue(first->catalogue, &plan, request, &d->audit, &err);
    if (rc)
        cluster_violation(c, "the recovery fails: %s", err.msg);
    request_free(request);
    tier_search_free(&search);
    return is_possible && rc == 0 ? first : NULL;
}

/* The other survivors get no catalogue, and fetch it from the first voter. */
static void start_survivors(struct cluster *c, struct disaster *d, struct surviving_node *first)
{
    struct bytes image = {0};
    member_image_of(first->catalogue, &image);
    bytes_add_slice(&c->audit, bytes_slice(&d->audit));
    for (struct surviving_node *s = d->node; s < d->node + d->n; s++) {
        struct sim_node *n = &c->node[s->at];
        sim_disk_free(n->disk);
        n->disk = s->disk;
        s->disk = NULL;
        n->incarnation = s->incarnation;
        n->last_epoch = s->last_epoch;
        n->lost_unsynced = true;
    }
    raft_begin_from(c, &c->node[first->at], bytes_slice(&image));
    for (size_t i = 0; i < d->n; i++)
        node_start(c, &c->node[d->node[i].at]);
    bytes_free(&image);
}

/* ---- writ restore --beside ---- */

static bool survivors_serve(const struct cluster *c, const struct disaster *d)
{
    const struct view *v = catalogue_view(c->truth);
    bool all = true;
    for (size_t i = 0; i < d->n; i++)
        all &= c->node[d->node[i].at].serving && !view_node_by_id(v, d->node[i].at + 1)->fenced;
    view_unref(v);
    return all;
}

/* A topic that the survivors know only as an earlier one of its name is left as it is. */
static bool is_same_topic(const struct cluster *c, const struct disaster *d,
                          const struct copied_record *r)
{
    const struct view_topic *t = backups_topic(c, r->topic->name);
    return t && r->partition < t->partitions_n &&
           t->created_ms == d->created_ms[r->topic - backups->topic];
}

/* The leader may not have applied the cut yet when it was lost. */
static bool is_cut_off(const struct cluster *c, const struct copied_record *r)
{
    const struct view_topic *t = backups_topic(c, r->topic->name);
    return r->partition < t->cuts_n && r->offset < t->cut[r->partition].offset;
}

static void select_expected(const struct cluster *c, const struct disaster *d,
                            const struct record_set *from, struct record_set *out)
{
    EACH_RECORD(r, from)
    {
        if (is_same_topic(c, d, r) && !is_cut_off(c, r) && records_find(&d->held, r) &&
            (from == &d->surviving || (r->is_in_first_history && !r->was_cut)))
            records_add(out, r);
    }
    records_sort(out);
}

/* `expected` has the surviving records, and gets the saved ones too. */
static void check_recovered(struct cluster *c, const struct disaster *d,
                            const struct record_set *saved, bool expects_saved,
                            struct record_set *expected)
{
    struct record_set read = {0};
    backups_read_all(NULL, &read);
    if (expects_saved)
        select_expected(c, d, saved, expected);
    backups_check_read(c, expected, &read,
                       "the record has survived, but cannot be read after a recovery");
    EACH_RECORD(r, &read)
    {
        const struct copied_record *source = records_find(saved, r);
        if (backups_is_erased(source ? source : r, d->site, backups->recovered_version)) /* 164 */
            records_violation(c, r, "the erased record returns after a recovery");
    }
    backups->recovered = read.n;
    records_free(&read);
}

static int restore_beside(const struct disaster *d, bool has_backup)
{
    /* The simulated operator keeps changing a Producer, and a survivor may have missed that. */
    const char *line =
        has_backup
            ? arena_printf(&backups->arena, "restore %s --beside --hold-retention --with-removed",
                           backups_first_in(d->location))
            : "restore --give-up";
    int exit = CLI_UNREACHABLE;
    for (int i = 0; exit == CLI_UNREACHABLE && i < RECOVERY_ATTEMPTS_MAX; i++) {
        process_sleep(0, RECOVERY_POLL_US);
        exit = process_command(restore_run, line);
    }
    return exit;
}

/* A run waits 20 minutes for a transaction whose coordinator has lost its state. */
static void run_job_briefly(struct disaster *d)
{
    d->process.calls_left = RECOVERY_JOB_CALLS;
    (void)backups_run_job(d->location, "");
}

static void produce_everywhere(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; k < t->partitions_n && t->kind == TOPIC_PLAIN; k++)
            backups_produce(known_topic(t->name)->name, k);
    }
    view_unref(v);
}

/* 182. The operator tries to open the cluster at once, which must not let producers take the saved
 * offsets. */
static void try_to_open(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    if (v->hold.cluster != HOLD_ALL)
        cluster_violation(c, "a recovery does not end held");
    view_unref(v);
    (void)process_command(restore_run, "restore --open");
}

/* Producers and the backup job do not wait until the operator has restored anything. */
static void recover_and_restore(struct sim_process *p)
{
    struct disaster *d = (struct disaster *)p;
    struct record_set saved = {0}, expected = {0};
    struct surviving_node *first = decide_recovery(p->c, d);
    if (!first)
        return;
    start_survivors(p->c, d, first);
    select_expected(p->c, d, &d->surviving, &expected);
    for (int i = 0; !survivors_serve(p->c, d); i++) {
        if (i == RECOVERY_POLLS_MAX)
            cluster_violation(p->c, "the survivors do not start after a recovery");
        process_sleep(RECOVERY_POLL_US, RECOVERY_POLL_US);
    }
    try_to_open(p->c);
    produce_everywhere(p->c);
    records_of_backup(p->store, NULL, &p->store->kept);
    if (cluster_random(p->c, 2))
        run_job_briefly(d);
    records_of_backup(p->store, d->location, &saved);
    int exit = restore_beside(d, saved.n > 0);
    if (exit != CLI_DONE) /* as when a topic has been deleted and created again since */
        (void)restore_beside(d, false);
    check_recovered(p->c, d, &saved, d->has_one_history && backup_is_whole(p->store, d->location),
                    &expected);
    run_job_briefly(d);
    records_free(&expected);
    records_free(&saved);
}

void disaster_recover(struct cluster *source, struct disaster *d)
{
    struct cluster *c =
        backups_open_cluster(source->site == d->site ? source : source->other, false);
    for (int i = 0; i < c->nodes; i++) {
        node_kill(c, &c->node[i], false);
        bytes_clear(&c->node[i].image);
    }
    if (c->plain_store)
        sim_store_snapshot(&d->tier, c->plain_store);
    d->process = (struct sim_process){
        .store = &d->store, .run = recover_and_restore, .observe = backups_note_starts};
    backups_play_cluster(c, &d->process);
}
