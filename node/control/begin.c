/* Initial input of the member core: this node's identity, and the request that creates a
 * cluster. */
#include "control/internal.h"

#include "base/check.h"
#include "base/codec.h"
#include "identity/run_file.h"

#include <sys/random.h>

static void get_random(void *out, size_t n)
{
    ssize_t got = getrandom(out, n, 0);
    ASSERT(got == (ssize_t)n);
}

/* Lists the initial voters, which may register late or never. A node that starts alone registers
 * immediately. */
static void name_voters(const struct link_bundle *b, struct request *r)
{
    if (b->voters_n < 2)
        return;
    struct view_node *n = arena_zalloc(&r->arena, b->voters_n, sizeof *n);
    for (size_t i = 0; i < b->voters_n; i++) {
        const struct link_voter *v = &b->voter[i];
        n[i].id = v->node_id;
        n[i].raft_id = v->raft_id;
        n[i].peer_address = arena_copy(&r->arena, slice_str(v->address));
        memcpy(n[i].link_key, v->link_public, sizeof n[i].link_key);
    }
    r->bootstrap.voter = n;
    r->bootstrap.voters_n = b->voters_n;
}

static void name_administrator(const struct link_production *p, struct request *r)
{
    r->caller.via = CALLER_NODE; /* or its Grant and password would count as unchecked changes */
    r->bootstrap.is_production = true;
    r->bootstrap.administrator = arena_copy(&r->arena, slice_str(p->administrator));
    r->bootstrap.verifiers = arena_copy(&r->arena, slice_of(p->verifiers, sizeof p->verifiers));
}

static struct request *bootstrap(const struct control_config *k)
{
    const struct link_bundle *b = k->bundle;
    struct request *r = request_new(REQUEST_BOOTSTRAP);
    uint8_t id[16];
    size_t n;
    r->principal = SLICE_LIT("node");
    r->bootstrap.governance_off = k->governance_off;
    r->bootstrap.governance_optional = k->governance_optional;
    r->bootstrap.await_restore = b->await_restore;
    r->bootstrap.is_standby = b->is_standby;
    r->bootstrap.ca_cert_pem = arena_copy(&r->arena, slice_str(b->identity.ca_cert_pem));
    r->bootstrap.ca_key_pem = arena_copy(&r->arena, slice_str(b->ca_key_pem));
    name_voters(b, r);
    if (b->production.is_on)
        name_administrator(&b->production, r);
    get_random(r->random, sizeof r->random);
    /* The cluster ID is derived from these bytes, and must match the one in the certificates. */
    if (base64url_get(slice_str(b->identity.cluster_id), id, sizeof id, &n) && n == sizeof id)
        memcpy(r->random, id, sizeof id);
    return r;
}

void begin_core(struct control *c)
{
    const struct control_config *k = &c->config;
    const struct link_bundle *b = k->bundle;
    for (size_t i = 0; i < b->voters_n; i++)
        c->voter[i] = (struct member_voter){b->voter[i].node_id, b->voter[i].raft_id};
    struct member_config config = {
        .has_tier_store = c->config.has_tier_store,
        .development = k->development,
        .self = {.id = control_self(c),
                 .kafka_host = slice_str(k->kafka_host),
                 .kafka_port = k->kafka_port,
                 .admin_url = slice_str(k->admin_url),
                 .listeners = slice_str(k->listeners),
                 .rack = slice_str(k->rack),
                 .raft_id = b->raft_id,
                 .incarnation = b->identity.incarnation,
                 .peer_address = slice_str(c->peer_address),
                 .replica_host = slice_str(k->replica_host),
                 .replica_port = k->replica_port},
        .last_epoch = epoch_file_load(k->dir_fd),
        .lost_unsynced = run_file_shows_loss(k->dir_fd),
        .linked = c->link != NULL,
        .liveness_ms = k->liveness_ms,
        .lease_ms = k->lease_ms,
        .rebalance_ms = k->rebalance_ms,
        .replace_ms = k->replace_ms,
        .voter = c->voter,
        .voters_n = b->voters_n,
        .bootstrap = bootstrap(k),
    };
    memcpy(config.self.link_key, b->identity.link_public, sizeof config.self.link_key);
    keys_make(c, b->admin_sha256, &c->registered_keys);
    config.self.keys = slice_of(&c->registered_keys, sizeof c->registered_keys);
    get_random(config.seed, sizeof config.seed);
    c->member = member_new(&config);
}
