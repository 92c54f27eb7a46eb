/* Which site is the primary, for the checks and for clients. */
#include "harness/sites.h"
#include "harness/sites_catalogue.h"

#include "catalogue/links/links.h"
#include "catalogue/standby/checkpoint.h"

#include <inttypes.h>

struct sites *sites;

const struct site_address site_places[SITE_PLACES] = {
    [PLACE_FIRST] = {"p.log", 0},       [PLACE_SECOND] = {"p.log", 1},
    [PLACE_COMPACTED] = {"p.table", 0}, [PLACE_TRIMMED] = {"p.short", 0},
    [PLACE_QUEUE] = {"p.jobs", 0},      [PLACE_ADDED] = {"p.log", 2},
    [PLACE_RECREATED] = {"p.temp", 0},
};

const struct view *site_view(const struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    view_unref(v); /* its catalogue keeps it */
    return v;
}

static const struct view_topic *topic_in(const struct view *v, enum site_place place)
{
    const struct view_topic *t = view_topic_by_name(v, slice_str(site_places[place].topic));
    return t && site_places[place].partition < t->partitions_n ? t : NULL;
}

const struct view_topic *site_topic(const struct cluster *c, enum site_place place)
{
    return topic_in(site_view(c), place);
}

struct partition *site_replica(const struct cluster *c, int32_t node_id, const struct view_topic *t,
                               int32_t partition)
{
    if (node_id < 1 || !c->node[node_id - 1].serving)
        return NULL;
    const struct topic_row *row = topic_by_id(c->node[node_id - 1].broker, t->id.bytes);
    return row && partition < row->partitions_n ? row->partition[partition] : NULL;
}

struct cluster *sites_primary(void)
{
    return sites->term[sites->newest_term].primary->cluster;
}

/* ---- Changes of roles ---- */

static void check_switchover(struct cluster *c, int64_t term)
{
    const struct site_status *other = &site_view(c->other)->site.status;
    if (other->term >= term) /* a failover there has overtaken it */
        return;
    const char *wrong = other->role == SITE_STANDBY
                            ? sites_catalogue_difference(c->truth, c->other->truth, &c->arena)
                            : "the primary has not yielded";
    if (wrong) /* 105, 106 */
        cluster_violation(c, "site %c takes over, but %s", 'A' + c->site, wrong);
}

static void begin_term(struct site *s)
{
    struct cluster *c = s->cluster;
    int64_t term = s->status.term;
    bool is_failover = s->status.role == SITE_TAKING_OVER;
    ASSERT(term < SITES_TERMS_MAX);
    if (sites->term[term].primary) /* 106 */
        cluster_violation(c, "both sites are the primary of term %" PRId64, term);
    if (!is_failover)
        check_switchover(c, term);
    sites->term[term] =
        (struct site_term){s, is_failover ? term : sites_era(term - 1), c->now_us, false};
    sites->newest_term = max_i64(sites->newest_term, term);
    sites->failovers += is_failover;
    sites->switchovers += !is_failover;
    s->led_term = term;
}

void sites_check_role(struct cluster *c)
{
    struct site *s = &sites->site[c->site];
    const struct view *v = site_view(c);
    struct site_status old = s->status;
    if (v->cluster_id.n == 0)
        return;
    sites_note_tiered_start(c);
    s->status = v->site.status;
    if (old.role == s->status.role && old.term == s->status.term)
        return;
    cluster_trace(c, "site: %s in term %" PRId64, site_role_name(s->status.role), s->status.term);
    s->changed_us = c->now_us;
    if (old.role == SITE_TAKING_OVER && s->status.role == SITE_PRIMARY) {
        sites->term[s->status.term].is_exact = view_checkpoint(v)->is_exact;
        cluster_trace(c, "site: the failover is %s",
                      view_checkpoint(v)->is_exact ? "exact" : "not exact");
    }
    sites->resyncs += old.role == SITE_DEPOSED && s->status.role == SITE_STANDBY;
    if (s->status.role == SITE_DEPOSED && sites->failovers == 0) /* 106 */
        cluster_violation(c, "a site is deposed without a failover");
    if ((old.role == SITE_STANDBY || old.role == SITE_DEPOSED) && s->status.role != SITE_STANDBY &&
        s->status.role != SITE_DEPOSED)
        begin_term(s);
}

/* ---- Clients ---- */

void site_client_resolve(struct cluster *c, struct site_client *k)
{
    caller_again(c, &k->line.at, cluster_between(c, 30000, 300000));
    if (c->ending || sites_one_in(c, 2))
        k->site = sites_primary()->site ^ (!c->ending && sites_one_in(c, 8));
}

struct cluster *site_client_turn(struct site_client *k)
{
    struct cluster *c = sites->site[k->site].cluster;
    return line_is_free(c, &k->line) && !k->is_paused ? c : NULL;
}

void site_client_ask(struct site_client *k, int node, int16_t api, int16_t version,
                     const void *request)
{
    struct cluster *c = sites->site[k->site].cluster;
    if (!line_ask(c, &k->line, node, api, version, request))
        k->line.heard(c, &k->line, NULL);
}

void site_client_ask_offset(struct site_client *k, enum site_place place)
{
    enum { SITE_OFFSETS_VERSION = 7 };
    struct wire_offset_fetch_request request = wire_offset_fetch_request_default;
    int32_t index = site_places[place].partition;
    request.group_id = slice_str(k->name);
    request.require_stable = true;
    request.topics_n = 1;
    request.topics =
        &(struct wire_offset_fetch_request_topic){.name = slice_str(site_places[place].topic),
                                                  .partition_indexes = &index,
                                                  .partition_indexes_n = 1};
    site_client_ask(k, true_coordinator(sites->site[k->site].cluster, k->name), WIRE_OFFSET_FETCH,
                    SITE_OFFSETS_VERSION, &request);
}

int site_leader(struct cluster *c, enum site_place place)
{
    const struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    const struct view_topic *t = topic_in(n->serving ? n->broker->view : site_view(c), place);
    return t ? t->partition[site_places[place].partition].leader - 1 : -1;
}
