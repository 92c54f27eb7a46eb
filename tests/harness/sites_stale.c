/* The operator keeps changing the contract of a topic, and a client at each
 * site keeps fetching from it. A response without an error counts as serving the topic. */
#include "harness/sites_stale.h"
#include "harness/cluster_plant.h"
#include "harness/guest.h"
#include "harness/tagged.h"

#include "catalogue/access/disclosure.h"
#include "catalogue/masks/view_personal.h"

#include <inttypes.h>

#define GUARDED_TOPIC "guarded"
#define OWN_REQUEST   "stale"

enum {
    GUARDED_CHANGES_MAX = 512,
    FIRST_RECORD_LIMIT = 1000, /* each change has its own limit, from this one on */
    GUARDED_FETCH_VERSION = 12,
    GUARDED_AGAIN_US = 300000,
};

struct guarded_reader {
    struct line line; /* the first member */
    int node;
    uint64_t life, least_version; /* of the node and of the contract, when it asked */
    int64_t era;                  /* of the node, likewise */
    bool is_served_at_end;
};

static struct guarded {
    enum { HOLD_BEGINS, HOLD_ENDS_RESTORE, HOLD_LASTS, HOLD_MAY_END } hold;
    int64_t ask_us, open_us;
    int64_t cut_us; /* then the sites are separated for longer than a lease; 0: never */
    bool had_mask;  /* the first topic, at either site */
    int changes;
    uint64_t version_of[GUARDED_CHANGES_MAX]; /* of the contract; 0: not seen */
    int64_t era_of[GUARDED_CHANGES_MAX];      /* in which it was requested */
    uint64_t acknowledged[SITES_TERMS_MAX];   /* the highest such version of each era */
    struct guarded_reader reader[SITES];
} guarded;

/* ---- Planted bugs ---- */

struct member;
struct unpack;

WRAPPED(bool, standby_leases_enforce, const struct member *m, const void *ask)
{
    return cluster_planted((enum plant)PLANT_STANDBY_NOT_AWAITED) ||
           __real_standby_leases_enforce(m, ask);
}

WRAPPED(enum disclosure, view_disclose, const struct view *v, const struct recipient *to,
        const struct view_topic *t, enum disclosure_purpose purpose, struct view_lease lease)
{
    lease.site |= cluster_planted((enum plant)PLANT_SITE_LEASE_ENDLESS);
    return __real_view_disclose(v, to, t, purpose, lease);
}

WRAPPED(bool, unpack_hold, struct unpack *u, struct arena *a, struct view_hold *hold)
{
    return cluster_planted((enum plant)PLANT_HOLD_FORGOTTEN) || __real_unpack_hold(u, a, hold);
}

/* ---- The operator ---- */

static const struct view_topic *guarded_topic(const struct view *v)
{
    return view_topic_by_name(v, SLICE_LIT(GUARDED_TOPIC));
}

static int64_t era_of_view(const struct view *v)
{
    return sites_era(v->site.status.term);
}

static void guarded_submit(struct cluster *c, struct request *r)
{
    struct sim_node *n = c->leader < 0 ? NULL : &c->node[c->leader];
    if (n && n->serving && node_runs(c, n))
        control_ask(c, n, r, ASK_UNHEARD);
    else
        request_free(r);
}

static void submit_restore_step(struct cluster *c, enum restore_step step)
{
    struct request *r = request_new(REQUEST_RESTORE);
    r->restore = (struct request_restore){
        .step = step, .backup_id = SLICE_LIT("b"), .exclusive = true, .holds = true};
    guarded_submit(c, r);
}

static void change_guarded_topic(struct cluster *c)
{
    struct request *r = client_documents(
        c, quoted(c,
                  "[{'kind':'Topic','name':'" GUARDED_TOPIC "','team':'ops',"
                  "'value':{'format':'bytes'},'replicas':3,'limits':{'record':%d}}]",
                  FIRST_RECORD_LIMIT + guarded.changes));
    guarded.era_of[guarded.changes] = era_of_view(site_view(c));
    r->correlation_id = slice_str(arena_printf(&r->arena, OWN_REQUEST "%d", guarded.changes++));
    guarded_submit(c, r);
}

static void hear_acknowledgement(struct cluster *c, const struct request *r,
                                 const struct result *result)
{
    struct slice id = r->correlation_id;
    if (result->code || !result->changed || !slice_take(&id, OWN_REQUEST))
        return;
    int64_t change = slice_to_int(id, GUARDED_CHANGES_MAX - 1), era = guarded.era_of[change];
    uint64_t version = guarded.version_of[change];
    cluster_trace(c, "stale: version %" PRIu64 " is acknowledged", version);
    if (version > guarded.acknowledged[era])
        guarded.acknowledged[era] = version;
}

void stale_open(struct cluster *c)
{
    guarded = (struct guarded){.hold = sites_one_in(c, 4) ? HOLD_BEGINS : HOLD_MAY_END};
    if (sites_one_in(c, 3))
        guarded.cut_us = c->now_us + cluster_between(c, 4000000, 15000000);
    c->hear_result = c->other->hear_result = hear_acknowledgement;
}

bool stale_set_up(struct cluster *c)
{
    const struct view *v = site_view(c);
    if (guarded.hold == HOLD_BEGINS && v->restore == RESTORE_ALONE)
        guarded.hold = HOLD_ENDS_RESTORE;
    else if (guarded.hold == HOLD_BEGINS && v->documents_n > 0)
        guarded.hold = HOLD_MAY_END; /* another workload has begun to use the cluster */
    else if (guarded.hold == HOLD_ENDS_RESTORE && v->restore == RESTORE_NONE)
        guarded.hold = HOLD_LASTS;
    if (guarded.hold >= HOLD_LASTS)
        return true;
    if (c->now_us >= guarded.ask_us && v->level == VIEW_LEVEL_LAST) {
        guarded.ask_us = c->now_us + GUARDED_AGAIN_US;
        guarded.open_us = c->now_us + cluster_between(c, 2000000, 8000000);
        submit_restore_step(c, guarded.hold == HOLD_BEGINS ? RESTORE_STEP_BEGIN : RESTORE_STEP_END);
    }
    return false;
}

/* The other faults of the network are rarely that long. */
static void outlast_lease(struct cluster *c)
{
    if (guarded.cut_us == 0 || c->now_us < guarded.cut_us || c->ending || known_fault_has_script())
        return;
    guarded.cut_us = 0;
    cluster_trace(c, "stale: the site is cut off");
    memset(c->wan.is_cut, true, sizeof c->wan.is_cut);
    sites->site[c->site].wan_until_us = c->now_us + cluster_between(c, 4500000, 7000000);
}

static bool masks_first_topic(struct cluster *c)
{
    return site_view(c)->access && view_mask_origin(site_view(c), site_topic(c, PLACE_FIRST));
}

static void repeat_mask(struct cluster *c)
{
    guarded.ask_us = c->now_us + GUARDED_AGAIN_US;
    if (access_turn_on(c))
        sites_change_topic(c, PLACE_FIRST);
}

static void operate_guarded(struct cluster *c)
{
    const struct view *v = site_view(c);
    const struct view_topic *t = guarded_topic(v);
    if (t)
        guarded.version_of[t->contract->record_limit_bytes - FIRST_RECORD_LIMIT] = t->version;
    if (c->now_us < guarded.ask_us)
        return;
    guarded.ask_us = c->now_us + cluster_between(c, 0, 4 * GUARDED_AGAIN_US);
    if (guarded.hold == HOLD_LASTS && (c->now_us >= guarded.open_us || c->ending))
        guarded.hold = HOLD_MAY_END;
    bool may_open = guarded.hold == HOLD_MAY_END && hold_exists(&v->hold);
    /* After a failover, the operator first applies the mask and the contract again. */
    if (may_open && v->hold.cluster == HOLD_ALL && guarded.had_mask && !masks_first_topic(c))
        repeat_mask(c);
    else if (may_open && (era_of_view(v) == 0 || guarded.acknowledged[era_of_view(v)] > 0))
        submit_restore_step(c, RESTORE_STEP_OPEN);
    else if ((!t || !c->ending || may_open) && guarded.changes < GUARDED_CHANGES_MAX)
        change_guarded_topic(c);
}

/* ---- The readers ---- */

/* The node's view can only be newer than it was when the node responded. Each era counts versions
 * on its own.  */
static void hear_guarded_fetch(struct cluster *c, struct line *l, void *response)
{
    struct guarded_reader *r = (struct guarded_reader *)l;
    const struct wire_fetch_response *fetched = response;
    const struct sim_node *n = &c->node[r->node];
    l->at.wait_until_us = c->now_us + cluster_between(c, 0, GUARDED_AGAIN_US);
    if (!fetched || fetched->responses_n == 0 || fetched->responses->partitions->error_code ||
        !n->serving || n->life != r->life)
        return;
    const struct view_topic *t = guarded_topic(n->broker->view);
    r->is_served_at_end |= c->ending;
    if (guarded.hold == HOLD_LASTS) /* 182 */
        cluster_violation(c, "node %d of site %c serves a client before the cluster is opened",
                          r->node + 1, 'A' + c->site);
    if (!t || r->era != era_of_view(n->broker->view))
        return;
    if (guarded.era_of[t->contract->record_limit_bytes - FIRST_RECORD_LIMIT] < r->era) /* 181 */
        cluster_violation(c, "node %d of site %c serves under a contract from before a failover",
                          r->node + 1, 'A' + c->site);
    if (t->version < r->least_version) /* 181 */
        cluster_violation(c,
                          "node %d of site %c serves under version %" PRIu64 " of a "
                          "contract, after version %" PRIu64 " was acknowledged",
                          r->node + 1, 'A' + c->site, t->version, r->least_version);
}

static void fetch_guarded(struct cluster *c)
{
    struct guarded_reader *r = &guarded.reader[c->site];
    const struct view_topic *t = guarded_topic(site_view(c));
    r->line.heard = hear_guarded_fetch;
    if (!t || t->partition[0].leader < 1 || !line_is_free(c, &r->line))
        return;
    struct wire_fetch_request request = wire_fetch_request_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    p.partition_max_bytes = request.min_bytes = 1;
    request.max_wait_ms = (int32_t)cluster_between(c, 0, 100);
    request.topics_n = 1;
    request.topics = &(struct wire_fetch_request_topic){
        .topic = SLICE_LIT(GUARDED_TOPIC), .partitions = &p, .partitions_n = 1};
    r->node = t->partition[0].leader - 1;
    r->life = c->node[r->node].life;
    r->era = era_of_view(c->node[r->node].serving ? c->node[r->node].broker->view : site_view(c));
    r->least_version = guarded.acknowledged[r->era];
    (void)line_ask(c, &r->line, r->node, WIRE_FETCH, GUARDED_FETCH_VERSION, &request);
}

void stale_play(struct cluster *c)
{
    guarded.had_mask |= masks_first_topic(c);
    if (c == sites_primary()) {
        outlast_lease(c);
        operate_guarded(c);
    }
    if (!guarded.reader[c->site].is_served_at_end)
        fetch_guarded(c);
}

bool stale_is_served_at_both_sites(void)
{
    return guarded.reader[0].is_served_at_end && guarded.reader[1].is_served_at_end;
}
