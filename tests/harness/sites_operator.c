/* The operator of both sites, who sees the committed catalogues. */
#include "harness/sites.h"
#include "harness/tagged.h"

#include "catalogue/access/tokens.h"
#include "catalogue/links/links.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/standby/site_histories.h"
#include "mirror/report.h"

#define LINK_NAME  "site"
#define TOKEN_NAME "standby"

enum { SETUP_AGAIN_US = 150000, COMMAND_AGAIN_US = 700000, FINAL_TIMEOUT_MS = 20000 };

void sites_submit(struct cluster *c, struct request *r)
{
    static struct slice guard = {(const uint8_t *)"loses-records", sizeof "loses-records" - 1};
    struct sim_node *n = c->leader < 0 ? NULL : &c->node[c->leader];
    if (!n || !n->serving || !node_runs(c, n)) {
        request_free(r);
        return;
    }
    r->accept = (struct name_list){&guard, 1};
    control_ask(c, n, r, ASK_UNHEARD);
}

static struct request *named_request(enum request_kind kind, const char *name)
{
    struct request *r = request_new(kind);
    r->name = slice_str(name);
    return r;
}

/* ---- Topics ---- */

/* The first topic gets its mask at some time, and keeps it. */
static const char *value_members(struct cluster *c, enum site_place place)
{
    if (place != PLACE_FIRST || !(c->options.modes & MODE_BIT(masks)))
        return "'value':{'format':'bytes'}";
    const struct view *v = site_view(c);
    bool is_masked = v->access && (view_mask_origin(v, site_topic(c, place)) || sites_one_in(c, 2));
    return quoted(c,
                  "'value':{'format':'json','schema':{'type':'object','properties':"
                  "{'n':{'type':'integer'},'name':{'type':'string'}}}}%s",
                  is_masked ? ",'index':['header:h'],'personal':{'mode':'mask','fields':['/name']}"
                            : "");
}

static const char *retention_member(struct cluster *c, enum site_place place)
{
    if (place == PLACE_COMPACTED)
        return "'cleanup':'compact'";
    if (place == PLACE_TRIMMED)
        return c->tiered ? "'bytes':6000,'local_bytes':1000" : "'bytes':6000";
    return c->tiered ? "'local_bytes':1000" : "";
}

static const char *topic_document(struct cluster *c, enum site_place place, const char *more)
{
    return quoted(c,
                  "{'kind':'Topic','name':'%s','team':'ops',%s,'retention':{%s},"
                  "'replicas':3,'min_insync_replicas':2,%s}",
                  site_places[place].topic, value_members(c, place), retention_member(c, place),
                  more);
}

static void create_topics(struct cluster *c)
{
    const char *compaction =
        quoted(c, "'compaction':{'max_lag':'1s','delete_retention':'%s'},'mode':'off'",
               sites_one_in(c, 2) ? "2s" : "1h");
    const char *documents = quoted(
        c,
        "[{'kind':'Team','name':'ops'},"
        "{'kind':'Policy','name':'grace','prefix':'p.','deletion':{'grace':'%s'}},"
        "{'kind':'Producer','name':'all','team':'ops','topics':['p.*'],'principals':['anonymous']},"
        "{'kind':'Grant','name':'site','principals':['site'],'topics':['*'],'personal':true},"
        "%s,%s,%s,%s]",
        sites_one_in(c, 2) ? "0s" : "3s", topic_document(c, PLACE_FIRST, "'partitions':2"),
        topic_document(c, PLACE_COMPACTED, compaction),
        topic_document(c, PLACE_TRIMMED, "'mode':'off'"),
        topic_document(c, PLACE_QUEUE, "'queue':{'dead_letters':'keep'}"));
    sites_submit(c, client_documents(c, documents));
}

/* Also at a standby, which must reject it. */
void sites_change_topic(struct cluster *c, enum site_place place)
{
    const char *name = site_places[place].topic;
    if (place == PLACE_RECREATED && site_topic(c, place)) {
        struct request *r = named_request(REQUEST_DELETE, name);
        r->deletion.kind = DOCUMENT_TOPIC;
        sites_submit(c, r);
    } else if (view_topic_kept(site_view(c), slice_str(name)) && sites_one_in(c, 2)) {
        sites_submit(c, named_request(REQUEST_UNDELETE, name));
    } else {
        int partitions =
            place == PLACE_RECREATED ? 1 : 2 + (site_topic(c, PLACE_ADDED) || sites_one_in(c, 5));
        const char *more = quoted(c, "'partitions':%d,'limits':{'record':%d}", partitions,
                                  (int)cluster_between(c, 1000, 9000));
        sites_submit(c, client_documents(c, quoted(c, "[%s]", topic_document(c, place, more))));
    }
}

/* ---- Setting up ---- */

static const struct view_config *two_settings(struct request *r, const char *const text[4])
{
    struct view_config *config = arena_zalloc(&r->arena, 2, sizeof *config);
    config[0] = (struct view_config){slice_str(text[0]), slice_str(text[1])};
    config[1] = (struct view_config){slice_str(text[2]), slice_str(text[3])};
    return config;
}

static void add_token(struct cluster *c)
{
    static const uint8_t digest[VIEW_TOKEN_DIGEST_BYTES] = {1};
    struct request *r = named_request(REQUEST_TOKEN_ADD, TOKEN_NAME);
    r->token.digest = slice_of(digest, sizeof digest);
    r->token.config =
        two_settings(r, (const char *[]){TOKEN_SET_PRINCIPAL, "site", TOKEN_SET_ROLE, "standby"});
    r->token.config_n = 2;
    sites_submit(c, r);
}

static void configure_queue(struct cluster *c)
{
    struct request *r = named_request(REQUEST_GROUP_SETTINGS, SITES_QUEUE);
    r->group.config =
        two_settings(r, (const char *[]){view_share_setting_name(SHARE_OFFSET_RESET), "earliest",
                                         view_share_setting_name(SHARE_LOCK_DURATION), "1500"});
    r->group.config_n = 2;
    sites_submit(c, r);
}

static bool is_formed(const struct cluster *c)
{
    const struct view *v = site_view(c);
    for (size_t i = 0; i < v->nodes_n; i++)
        if (v->node[i].fenced)
            return false;
    return v->level == VIEW_LEVEL_LAST;
}

bool sites_set_up(struct cluster *c)
{
    const struct view *v = site_view(c);
    struct site *s = &sites->site[c->site];
    if (c->now_us < s->command_us || !is_formed(c) || !is_formed(c->other))
        return false;
    s->command_us = c->now_us + SETUP_AGAIN_US;
    if (v->tokens_n == 0)
        add_token(c);
    else if (v->groups_n == 0)
        configure_queue(c);
    else if (!site_topic(c, PLACE_QUEUE))
        create_topics(c);
    else
        return true;
    return false;
}

/* Each change of the document restarts the link on all nodes. */
static void apply_link(struct cluster *c)
{
    const char *servers = "";
    for (int i = 0; i < c->other->nodes; i++)
        servers = quoted(c, "%s,'http://site.example:%d'", servers, SIM_ADMIN_PORT + i);
    const char *document = quoted(c,
                                  "[{'kind':'Link','name':'" LINK_NAME "','description':'%lld',"
                                  "'source':{'kind':'writ','tls':'off','servers':[%s]}}]",
                                  (long long)c->now_us, servers + 1);
    sites_submit(c, client_documents(c, document));
}

static void keep_link(struct cluster *c, struct site *s)
{
    if (c->now_us < s->link_us)
        return;
    s->link_us = c->now_us + SETUP_AGAIN_US;
    if (!view_site_link(site_view(c)) || (sites_has_random_faults(c) && sites_one_in(c, 200))) {
        apply_link(c);
    } else if (view_link_of(site_view(c), SLICE_LIT(LINK_NAME)).secret.n == 0) {
        struct request *r = named_request(REQUEST_LINK_COMMAND, LINK_NAME);
        r->link = (struct request_link){.action = LINK_SET_SECRET, .text = SLICE_LIT(TOKEN_NAME)};
        sites_submit(c, r);
    }
}

/* ---- Resyncs ---- */

const char *site_problem(struct cluster *c, const char *code)
{
    for (int i = 0; i < c->nodes; i++) {
        struct mirror_report *r;
        if (!sim_gateway_core(c, i) || mirror_report(sim_gateway_core(c, i), &c->arena, &r) == 0)
            continue;
        for (size_t k = 0; k < r->topics_n + 2; k++) {
            const struct mirror_problem *p = k == 0   ? &r->problem
                                             : k == 1 ? &r->waiting
                                                      : &r->topic[k - 2].problem;
            if (p->code && (!code || strcmp(p->code, code) == 0))
                return p->detail;
        }
    }
    return NULL;
}

void sites_command(struct cluster *c, struct request_site what)
{
    static const char *const names[] = {
        [SITE_SWITCHOVER] = "switchover", [SITE_FAILOVER] = "failover", [SITE_RESYNC] = "resync"};
    struct request *r = named_request(REQUEST_SITE_COMMAND, LINK_NAME);
    r->site = what;
    cluster_trace(c, "site: the operator asks for a %s", names[what.action]);
    sites_submit(c, r);
}

/* Returns 0 while a change is pending. */
static int64_t newest_change_ms(const struct view *v)
{
    int64_t newest_ms = 1;
    for (size_t i = 0; i < v->topics_n; i++) {
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++) {
            struct partition_history h = view_history(view_topic_at(v, i), k);
            if (history_is_pending(h))
                return 0;
            for (int32_t j = 0; j < h.n; j++)
                newest_ms = max_i64(newest_ms, h.change[j].time_ms);
        }
    }
    return newest_ms;
}

/* It reads the leader's log, and decides as `writ link resync` where the surplus begins. */
static bool save_partition(struct cluster *c, const struct view_topic *t, int32_t index)
{
    const struct view_site *site = &site_view(c)->site;
    const struct partition *p = site_replica(c, t->partition[index].leader, t, index);
    const struct view_topic *there = view_topic_by_id(site_view(c->other), &t->id);
    if (!p || !p->lead || p->high_watermark < plog_end_offset(p->log) ||
        c->node[t->partition[index].leader - 1].broker->view->site.version != site->version)
        return false;
    struct local_log log = {view_history(t, index),
                            p->high_watermark,
                            plog_epoch_at(p->log, p->high_watermark - 1),
                            site->status.role == SITE_DEPOSED,
                            view_history(t, 0),
                            view_history(there ? there : t, 0)};
    int64_t first = there && index < there->partitions_n
                        ? history_shared_end(&log, view_history(there, index))
                        : 0;
    for (const struct site_entry *e = site_entry_before(p, log.end);
         t->kind == TOPIC_PLAIN && e && e->offset >= first; e = e->parent) {
        sites->saved += e->tag && !sites->record[e->tag].is_kept;
        sites->record[e->tag].is_kept = true;
    }
    return true;
}

static void save_surplus(struct cluster *c, struct site *s)
{
    const struct view *v = site_view(c), *primary = site_view(c->other);
    s->saved_ms = newest_change_ms(primary);
    if (!site_accepts_writes(&primary->site) || s->saved_ms == 0)
        return;
    for (size_t i = 0; i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++)
            if (!save_partition(c, view_topic_at(v, i), k))
                return;
    s->saved_version = v->site.version;
}

/* ---- Changes of roles ---- */

static void plan_change(struct cluster *c)
{
    struct site *primary = &sites->site[sites_primary()->site];
    sites->change_us = c->now_us + cluster_between(c, 300000, 5000000);
    if (!sites->has_failovers || !sites_one_in(c, 3)) {
        int64_t timeout_ms = cluster_between(c, 100, sites_one_in(c, 3) ? 2500 : 12000);
        sites_command(sites_one_in(c, 2) ? c : c->other,
                      (struct request_site){.action = SITE_SWITCHOVER, .timeout_ms = timeout_ms});
        return;
    }
    sites->failover_us = c->now_us + cluster_between(c, 0, 1500000);
    int64_t until_us = sites->failover_us + cluster_between(c, 0, 4000000);
    sites->change_us += until_us - c->now_us;
    if (sites_one_in(c, 3)) {
        primary->dead_until_us = until_us;
    } else if (!sites_one_in(c, 4)) {
        cluster_trace(primary->cluster, "site: it is cut off");
        memset(primary->cluster->wan.is_cut, true, sizeof primary->cluster->wan.is_cut);
        primary->wan_until_us = until_us;
    }
}

static void change_roles(struct cluster *c, const struct site *s)
{
    if (!site_topic(c, PLACE_QUEUE) || !site_topic(c->other, PLACE_QUEUE))
        return;
    if (c->now_us >= sites->change_us)
        plan_change(c);
    bool is_planned = sites->failover_us && c->now_us >= sites->failover_us && c != sites_primary();
    if (is_planned || (sites->has_failovers && s->status.has_yielded && sites_one_in(c, 300))) {
        sites->failover_us = 0;
        sites_command(c, (struct request_site){.action = SITE_FAILOVER});
    }
}

void sites_play_operator(struct cluster *c)
{
    struct site *s = &sites->site[c->site];
    keep_link(c, s);
    if (sites_has_random_faults(c))
        change_roles(c, s);
    if (sites_has_random_faults(c) && sites_one_in(c, 250))
        sites_change_topic(c, sites_one_in(c, 2) ? PLACE_FIRST : PLACE_RECREATED);
    if (c->now_us < s->command_us)
        return;
    s->command_us = c->now_us + cluster_between(c, 0, COMMAND_AGAIN_US);
    if (s->saved_version) {
        sites_command(c, (struct request_site){.action = SITE_RESYNC,
                                               .version = s->saved_version,
                                               .saved_ms = s->saved_ms});
        s->saved_version = 0;
        if (sites_one_in(c, 4)) /* while some logs are truncated, and others not yet */
            sites->failover_us = c->now_us + cluster_between(c, 400000, 1500000);
    } else if (s->status.role == SITE_DEPOSED) {
        save_surplus(c, s);
    } else if (site_problem(c, "link.diverged")) {
        if (sites->failovers == 0) /* 102 */
            cluster_violation(c, "without a failover: %s", site_problem(c, "link.diverged"));
        if (s->status.resynced_ms < newest_change_ms(site_view(c->other)))
            save_surplus(c, s);
    } else if (s->status.role == SITE_PRIMARY && s->status.term < sites->final_term) {
        sites_command(
            c, (struct request_site){.action = SITE_SWITCHOVER, .timeout_ms = FINAL_TIMEOUT_MS});
    }
}
