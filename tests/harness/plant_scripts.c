#include "harness/plant_scripts.h"
#include "harness/accident.h"
#include "harness/exact_txn.h"

void script_assign(struct cluster *c, struct topic_id topic, const int32_t *replicas)
{
    for (int pass = 0; pass < 2 && c->leader >= 0; pass++) {
        accidents_ask(c, pass ? REQUEST_ELECT : REQUEST_REASSIGN,
                      (struct request_partition){.topic = topic,
                                                 .replica = replicas,
                                                 .replicas_n = pass ? 0 : REPLICATION});
        script_wait(c, 200);
    }
}

static bool all_have_written(struct cluster *c)
{
    for (int i = 0; i < WRITERS; i++)
        if (c->writer[i].acked == 0)
            return false;
    return everything_in_sync(c);
}

/* ---- The governed topic ---- */

/* Returns the node that has the topic, or NULL. The operator revokes nothing at random. */
static struct sim_node *await_governed(struct cluster *c)
{
    c->options.revoke_ms = 0;
    return script_await(c, all_have_written) ? &c->node[truth(c, GOVERNED)->leader - 1] : NULL;
}

static bool operator_waits(struct cluster *c)
{
    return c->setup_asked;
}

static bool is_revoked(struct cluster *c)
{
    return c->revoked;
}

static void revoke_grant(struct cluster *c)
{
    c->options.revoke_ms = 1; /* the operator acts at once */
    (void)script_await(c, operator_waits);
    c->options.revoke_ms = 0;
    (void)script_await(c, is_revoked);
    script_wait(c, 500);
    c->options.revoke_ms = 1; /* it restores the grant when the faults end */
}

/* Only its lease stops a node that does not hear of the revocation. */
static void revoke_when_cut_off(struct cluster *c)
{
    const struct sim_node *n = await_governed(c);
    if (!n)
        return;
    for (int i = 0; i < c->nodes; i++)
        c->cut[n->at][i] = c->cut[i][n->at] = i != n->at;
    script_wait(c, LEASE_MS); /* it may have been the controller */
    revoke_grant(c);
}

/* The control plane applies the revocation long before the data thread gets its view. */
static void revoke_with_late_view(struct cluster *c)
{
    struct sim_node *n = await_governed(c);
    if (!n)
        return;
    n->view_us = c->now_us + 1000000;
    revoke_grant(c);
}

/* The disk is full for one batch, and has room for the one behind it. */
static void fill_disk_briefly(struct cluster *c)
{
    enum { CHANGES = 2000 };
    struct sim_node *n = await_governed(c);
    for (int i = 0; n && i < CHANGES && !c->result->violated; i++) {
        cluster_event(c, n,
                      &(struct event){.kind = EVENT_SPACE,
                                      .free_bytes = i % 2 ? (uint64_t)1 << 40 : 0,
                                      .watermark_bytes = 1 << 20});
        script_wait(c, 1);
    }
}

/* ---- Crashes ---- */

/* The quarantine's leader is cut off from its successor, and dies. The topic has a third leader,
 * which reaches both. */
static void lose_quarantine_leader(struct cluster *c)
{
    int32_t index;
    if (!script_await(c, all_have_written))
        return;
    script_assign(c, c->topic[client_place(SPLIT, &index)], (int32_t[]){1, 2, 3});
    script_assign(c, c->topic[client_place(QUARANTINED, &index)], (int32_t[]){3, 2, 1});
    if (!script_await(c, everything_in_sync))
        return;
    c->cut[1][2] = c->cut[2][1] = true;
    script_wait(c, 200);
    node_kill(c, &c->node[2], false);
    script_wait(c, LEASE_MS);
}

/* A quiet partition saves its state, and a start then does not read the markers before that. */
static void restart_when_quiet(struct cluster *c)
{
    script_wait(c, 4000);
    struct worker *w = c->exact->txn->worker;
    for (int waited_ms = 0; waited_ms < 3 * BROKER_NOTE_QUIET_MS; waited_ms++) {
        for (int i = 0; i < TXN_WORKERS; i++)
            w[i].sleeps_until_us = INT64_MAX; /* a response changes it */
        script_wait(c, 1);
    }
    for (int i = 0; i < c->nodes; i++)
        node_kill(c, &c->node[i], false);
    script_wait(c, 100); /* for the responses that are on their way */
    for (int i = 0; i < EXACT_PLACES; i++)
        c->exact->txn->reader[i].offset = 0;
}

static const struct {
    unsigned plant; /* as in plant_seeds.txt */
    struct fixed_case played;
} scripts[] = {
    {10, {"revoke-when-cut-off", MODE_BIT(basic), revoke_when_cut_off}},
    {23, {"fill-disk-briefly", MODE_BIT(basic), fill_disk_briefly}},
    {37, {"revoke-with-late-view", MODE_BIT(basic), revoke_with_late_view}},
    {40, {"lose-quarantine-leader", MODE_BIT(basic), lose_quarantine_leader}},
    {110, {"restart-when-quiet", MODE_BIT(exact), restart_when_quiet}},
    {911, {"recreate-at-source", MODE_BIT(link), script_recreate_at_source}},
    {912, {"replace-link-leader", MODE_BIT(link), script_replace_link_leader}},
    {1101, {"repair-erased-batch", MODE_BIT(erase) | MODE_BIT(damage), script_repair_erased_batch}},
};

const struct fixed_case *plant_script_of(unsigned plant)
{
    for (size_t i = 0; i < sizeof scripts / sizeof *scripts; i++)
        if (scripts[i].plant == plant)
            return &scripts[i].played;
    return NULL;
}

const struct fixed_case *plant_script_named(const char *name)
{
    for (size_t i = 0; i < sizeof scripts / sizeof *scripts; i++)
        if (strcmp(scripts[i].played.name, name) == 0)
            return &scripts[i].played;
    return NULL;
}
