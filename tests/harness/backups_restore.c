/* Restores: of a deleted topic into the cluster in use, and of everything into an empty cluster. */
#include "harness/backups.h"

#include "cli/internal.h"
#include "commands/backup/backup.h"
#include "commands/backup/erasing.h"
#include "harness/sim_admin.h"
#include "harness/tagged.h"
#include "harness/tiered.h"

#include <stdio.h>

#define OWN_TOPIC "b.notes"

enum {
    RESTORE_ATTEMPTS_MAX = 40,
    RESTORE_POLL_US = 200000,
    RESTORE_FAULTS_MS = 2000,
    APART_STEP_US = 100000,
    APART_MOST_US = 300000000,
    OWN_PARTITIONS = 2,
    OWN_RECORDS_MOST = 5, /* in a batch */
    OWN_PRODUCE_VERSION = 9,
};

/* ---- Clusters that are played after the history ---- */

static void configure_apart(struct cluster *c, struct broker_config *config,
                            struct store_config *store)
{
    const struct tiered *tiered = backups->first->tiered;
    struct broker_config first_config = *config;
    struct store_config first_store = *store;
    (void)c;
    /* The journal must take every batch that the first cluster has stored. */
    workloads_configure(backups->first, &first_config, &first_store);
    store->journal_file_bytes = first_store.journal_file_bytes;
    store->journal_total_bytes = first_store.journal_total_bytes;
    store->group_max_bytes = first_store.group_max_bytes;
    if (!tiered)
        return;
    config->tier = tiered->config;
    store->segment_bytes = tiered->segment_bytes;
}

static void tick_apart(struct cluster *c)
{
    (void)c;
}

struct cluster *backups_open_cluster(struct cluster *source, bool is_empty)
{
    static const struct workload apart = {.configure = configure_apart, .tick = tick_apart};
    struct cluster *c = MEM_NEW(struct cluster);
    struct cluster_options usual = cluster_defaults(cluster_random(source, 0));
    struct cluster_options o = {.seed = usual.seed,
                                .nodes = (unsigned)source->nodes,
                                .plant = source->options.plant,
                                .trace = source->options.trace};
    if (is_empty) {
        o.nodes = o.nodes < REPLICATION ? REPLICATION : o.nodes;
        o.duration_ms = RESTORE_FAULTS_MS;
        o.crash_ms = usual.crash_ms;
        o.stall_ms = usual.stall_ms;
    }
    c->awaits_restore = is_empty;
    c->plain_store = source->tiered ? MEM_NEW(struct sim_store) : NULL;
    cluster_open_apart(c, source, &o, &apart);
    return c;
}

void backups_play_cluster(struct cluster *c, struct sim_process *p)
{
    struct sim_store *tier = c->plain_store;
    p->c = c;
    process_start(p);
    for (int64_t until_us = c->now_us + APART_MOST_US; p->fiber && !c->result->violated;) {
        cluster_until(c, c->now_us + APART_STEP_US);
        if (c->now_us > until_us)
            cluster_violation(c, "a restore does not end: %s", p->output);
    }
    process_abandon(p);
    cluster_close_apart(c);
    if (tier)
        sim_store_free(tier);
    mem_free(tier);
}

static bool restore_is_open(const struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    bool is_open = v->version == 0 || v->restore != RESTORE_NONE;
    view_unref(v);
    return is_open;
}

struct restore_choice {
    const char *topic; /* NULL: all */
    bool takes_last_history, takes_cut;
};

static void select_saved(struct backup_store *store, const char *location,
                         struct restore_choice choice, struct record_set *out)
{
    struct record_set all = {0};
    records_of_backup(store, location, &all);
    EACH_RECORD(r, &all)
    {
        if ((choice.takes_last_history ? r->is_in_last_history : r->is_in_first_history) &&
            (choice.takes_cut || !r->was_cut) &&
            (!choice.topic || strcmp(r->topic->name, choice.topic) == 0))
            records_add(out, r);
    }
    records_free(&all);
}

/* ---- Into an empty cluster ---- */

struct empty_restore {
    struct sim_process process; /* the first member */
    struct sim_process reader;  /* without clearance, during the restore */
    const char *location;
    struct restore_choice choice;
    bool is_latest, has_ended;
    struct record_set saved;
};

static void read_during_restore(struct sim_process *p)
{
    const struct empty_restore *e =
        (const void *)((const char *)p - offsetof(struct empty_restore, reader));
    while (!e->has_ended) {
        process_sleep(0, RESTORE_POLL_US);
        backups_check_hidden(&backups->hidden, 0);
    }
}

/* An earlier location needs the newest list of erasures. */
static const char *restore_line(const struct empty_restore *e)
{
    const char *list =
        arena_printf(&backups->arena, "%s/" ERASING_FILE, backups_location(backups->location));
    const struct sim_object *o = sim_store_find(&backups->store.objects, list);
    bool needs_list = !e->is_latest && o && !o->is_lost;
    return arena_printf(&backups->arena, "restore %s --hold-retention%s%s%s%s",
                        backups_first_in(e->location),
                        e->choice.takes_last_history ? " --history latest" : "",
                        e->choice.takes_cut ? " --with-cut" : "", needs_list ? " --erasures " : "",
                        needs_list ? list : "");
}

/* 164. A record that the backup lacks may be an aborted one, or have been erased there. */
static void check_nothing_else(struct cluster *c, const struct record_set *saved,
                               const struct record_set *read)
{
    EACH_RECORD(r, read)
    {
        const struct copied_record *source = records_find(saved, r);
        if (!source && records_at_offset(saved, r))
            records_violation(c, r, "a restore returns another record than the saved one");
        if (source ? backups_is_erased(source, backups->last_site, UINT64_MAX)
                   : backups_may_be_erased(r))
            records_violation(c, r, "a restore returns the erased record");
    }
}

static void open_restored(struct sim_process *p)
{
    const struct view *v = catalogue_view(p->c->truth);
    if (v->hold.cluster != HOLD_ALL)
        cluster_violation(p->c, "a restore does not end held");
    view_unref(v);
    for (int i = 0; process_command(restore_run, "restore --open") != CLI_DONE; i++) {
        if (i == RESTORE_ATTEMPTS_MAX) {
            cluster_violation(p->c, "a restored cluster cannot be opened: %s", p->output);
            return;
        }
        process_sleep(RESTORE_POLL_US, 2 * RESTORE_POLL_US);
    }
}

static void restore_everything(struct sim_process *p)
{
    struct empty_restore *e = (struct empty_restore *)p;
    struct record_set read = {0};
    int exit = CLI_UNREACHABLE;
    e->reader = (struct sim_process){.c = p->c, .run = read_during_restore};
    if (e->is_latest)
        process_start(&e->reader);
    for (int i = 0; exit != CLI_DONE && i < RESTORE_ATTEMPTS_MAX; i++) {
        process_sleep(RESTORE_POLL_US, 2 * RESTORE_POLL_US);
        backups_perhaps_kill(p);
        /* The command may have been killed, or have lost a response, just as it finished. */
        exit = i > 0 && !restore_is_open(p->c) ? CLI_DONE
                                               : process_command(restore_run, restore_line(e));
    }
    p->calls_left = 0;
    if (exit != CLI_DONE)
        cluster_violation(p->c, "%s cannot be restored: %s", e->location, p->output);
    else
        open_restored(p);
    e->has_ended = true;
    while (e->reader.fiber)
        process_sleep(RESTORE_POLL_US, RESTORE_POLL_US);
    backups_read_all(NULL, &read);
    backups_check_read(p->c, &e->saved, &read, "a restore does not return the saved record");
    check_nothing_else(p->c, &e->saved, &read);
    backups->restored += read.n;
    records_free(&read);
    if (e->is_latest)
        backups_check_hidden(&backups->hidden, 1);
    (void)backups_run_job(e->location, ""); /* nobody has turned the job off */
}

void backups_restore_into_empty(struct cluster *source, int location)
{
    struct empty_restore e = {.process = {.store = &backups->store,
                                          .run = restore_everything,
                                          .observe = backups_note_starts},
                              .location = backups_location(location),
                              .is_latest = location == backups->location};
    e.choice.takes_last_history = cluster_random(source, 2);
    e.choice.takes_cut = cluster_random(source, 2);
    select_saved(&backups->store, e.location, e.choice, &e.saved);
    if (e.saved.n > 0 && (e.is_latest || backup_is_whole(&backups->store, e.location)))
        backups_play_cluster(backups_open_cluster(source, true), &e.process);
    process_abandon(&e.reader);
    records_free(&e.saved);
}

/* ---- A deleted topic ---- */

static void create_own_topic(struct cluster *c)
{
    if (c->leader < 0 || !c->node[c->leader].serving || !node_runs(c, &c->node[c->leader]))
        return;
    control_ask(c, &c->node[c->leader],
                client_documents(c, quoted(c,
                                           "[{'kind':'Team','name':'keepers'},{'kind':'Topic',"
                                           "'name':'" OWN_TOPIC "','team':'keepers','value':{"
                                           "'format':'bytes'},'partitions':%d,'mode':'off',"
                                           "'replicas':3,'min_insync_replicas':2}]",
                                           OWN_PARTITIONS)),
                ASK_UNHEARD);
}

void backups_produce(const char *name, int32_t index)
{
    struct cluster *c = process_self()->c;
    const struct view_topic *t = backups_topic(c, name);
    struct wire_produce_request request = wire_produce_request_default;
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_produce_request_topic topic = {
        .name = slice_str(name), .partition_data = &p, .partition_data_n = 1};
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    struct arena arena;
    p.index = index;
    if (!t || t->partition[p.index].leader < 1)
        return;
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    for (int64_t left = cluster_between(c, 1, OWN_RECORDS_MOST); left > 0; left--) {
        uint64_t value = cluster_random(c, 0);
        wire_batch_builder_add(&builder, c->now_us / 1000, slice_of(&value, sizeof value),
                               slice_of(&value, sizeof value), NULL, 0);
    }
    int rc = wire_batch_builder_finish(&builder, &batch, NULL);
    ASSERT(rc == 0);
    wire_batch_builder_free(&builder);
    p.records = bytes_slice(&batch);
    request.acks = -1;
    request.timeout_ms = 1000;
    request.topic_data = &topic;
    request.topic_data_n = 1;
    arena_init(&arena, 0);
    (void)process_kafka_call(t->partition[p.index].leader - 1, (struct broker_visitor){0},
                             WIRE_PRODUCE, OWN_PRODUCE_VERSION, &request, &arena);
    arena_free(&arena);
    bytes_free(&batch);
}

/* Writes until a run has saved some of the new records. */
static bool fill_own_topic(struct sim_process *p)
{
    for (unsigned complete = backups->complete; !backups->first->ending;) {
        p->c = backups_primary();
        const struct view_topic *t = backups_topic(p->c, OWN_TOPIC);
        if (t && backups->complete > complete)
            return true;
        if (t)
            backups_produce(OWN_TOPIC, (int32_t)cluster_random(p->c, OWN_PARTITIONS));
        else
            create_own_topic(p->c);
        complete = t ? complete : backups->complete;
        process_sleep(0, RESTORE_POLL_US);
    }
    return false;
}

static bool delete_own_topic(struct sim_process *p)
{
    struct admin_request request = {
        .method = SLICE_LIT("DELETE"),
        .target = SLICE_LIT("/v1/topics/" OWN_TOPIC "?accept=loses-records,no-grace"),
        .authorization = SLICE_LIT("Bearer " SIM_ADMIN_TOKEN)};
    while (backups_topic(p->c, OWN_TOPIC) && !backups->first->ending) {
        struct sim_node *n = &p->c->node[cluster_random(p->c, (uint64_t)p->c->nodes)];
        struct admin_result result = {0};
        if (node_runs(p->c, n))
            (void)sim_admin_call(n, &request, &result);
        api_response_free(&result.response);
        process_sleep(0, RESTORE_POLL_US);
        p->c = backups_primary();
    }
    return !backups_topic(p->c, OWN_TOPIC);
}

/* It leaves the restore open if the store has lost the saved topic. */
static void restore_own_topic(struct sim_process *p, const char *location)
{
    struct record_set saved = {0}, read = {0};
    unsigned rollbacks = p->store->rollbacks;
    int64_t term = backups_site(p->c).term;
    int exit = CLI_UNREACHABLE;
    for (int i = 0; exit != CLI_DONE && i < RESTORE_ATTEMPTS_MAX; i++) {
        process_sleep(0, 4 * RESTORE_POLL_US);
        p->c = backups_primary();
        records_free(&saved);
        select_saved(p->store, location, (struct restore_choice){.topic = OWN_TOPIC}, &saved);
        if (saved.n == 0 || !backup_is_whole(p->store, location)) {
            records_free(&saved);
            return;
        }
        backups_perhaps_kill(p);
        exit = process_command(restore_run, arena_printf(&backups->arena,
                                                         "restore %s --beside --topic " OWN_TOPIC,
                                                         backups_first_in(location)));
        /* It may have left out an older topic of this name. The records are checked below. */
        if (exit == CLI_REFUSED &&
            (strstr(p->output, "was left out") || strstr(p->output, "were left out")) &&
            !strstr(p->output, "Not restored"))
            exit = CLI_DONE;
    }
    if (exit != CLI_DONE)
        cluster_violation(p->c, "a deleted topic cannot be restored: %s", p->output);
    if (rollbacks == p->store->rollbacks && backups_topic(p->c, OWN_TOPIC))
        backups_read_all(OWN_TOPIC, &read);
    if (rollbacks == p->store->rollbacks && term == backups_site(backups_primary()).term) {
        backups_check_read(p->c, &saved, &read, "a restore does not return the deleted record");
        backups->topics_restored++;
    }
    records_free(&read);
    records_free(&saved);
}

/* A failover may have left the restore open at the former primary too. */
static void give_up_restore(struct sim_process *p, struct cluster *c)
{
    for (int i = 0; c && restore_is_open(c) && i < RESTORE_ATTEMPTS_MAX; i++) {
        p->c = c;
        if (process_command(restore_run, "restore --give-up") != CLI_DONE)
            process_sleep(0, 4 * RESTORE_POLL_US);
    }
}

void backups_restore_deleted_topic(struct sim_process *p)
{
    while (fill_own_topic(p)) {
        const char *location = backups_location(backups->location);
        if (!delete_own_topic(p))
            break;
        /* The job often runs before anybody misses the topic. */
        for (unsigned runs = backups->complete + (unsigned)cluster_random(p->c, 2);
             backups->complete < runs && !backups->first->ending;)
            process_sleep(0, RESTORE_POLL_US);
        restore_own_topic(p, location);
        give_up_restore(p, backups->first);
        give_up_restore(p, backups->first->other);
    }
}
