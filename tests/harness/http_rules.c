/* Senders under a contract's rules and a Policy's, whose lower limit for `n` keeps rising.
 * Invariant 86. */
#include "harness/cluster_plant.h"
#include "harness/tagged.h"
#include "policy/rules/rule_set.h"

#include <stdio.h>

enum { RULED_SENDERS = 2, RULED_RECORDS = 3, PLANT_POLICY_RULES_IGNORED = 730 };

struct ruled_sender {
    struct sim_http http; /* the first member */
    int32_t first;        /* tag */
    int64_t least_limit;  /* that a node could apply when the request began */
    int64_t next_us;
    bool is_finished;
};

static struct ruled {
    struct tagged_topic log;
    struct ruled_sender sender[RULED_SENDERS];
    int64_t n[TAGS_MAX];
    bool is_invalid[TAGS_MAX], quarantines;
    int64_t limit, raise_us; /* the highest that has been asked for */
    unsigned stored, rejected;
    struct json_doc doc;
} * ruled;

static const struct cluster_plant rule_plants[] = {
    {PLANT_POLICY_RULES_IGNORED, "86", "a Policy's rules do not reach the contracts"},
    {0},
};

WRAPPED(struct rule_set *, rule_set_new, const struct contract *k,
        const struct policy *const *policies, size_t n)
{
    return __real_rule_set_new(k, policies,
                               cluster_planted((enum plant)PLANT_POLICY_RULES_IGNORED) ? 0 : n);
}

static int64_t limit_in(const struct view *v)
{
    const struct view_document *d = view_document_by_name(v, DOCUMENT_POLICY, SLICE_LIT("ruled"));
    return d ? slice_to_int(d->document->policy.rules.item[0].message, INT32_MAX) : 0;
}

static int64_t committed_limit(const struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    int64_t limit = limit_in(v);
    view_unref(v);
    return limit;
}

/* The next one is asked for only when the last is committed, so none overtakes another. */
static void raise_limit(struct cluster *c)
{
    if (c->ending || c->now_us < ruled->raise_us || c->leader < 0 || !c->node[c->leader].core ||
        !node_runs(c, &c->node[c->leader]))
        return;
    ruled->raise_us = c->now_us + cluster_between(c, 200000, 1500000);
    ruled->limit = committed_limit(c) + 1;
    const char *policy = quoted(c,
                                "[{'kind':'Policy','name':'ruled','prefix':'ruled','rules':[{'name'"
                                ":'limit','expression':'value.n >= %d','message':'%d'}]}]",
                                (int)ruled->limit, (int)ruled->limit);
    control_ask(c, &c->node[c->leader], client_documents(c, policy), ASK_UNHEARD);
}

static void send_ruled(struct cluster *c, struct ruled_sender *s)
{
    const char *body = "";
    s->least_limit = committed_limit(c);
    for (int i = 0; i < c->nodes; i++)
        if (c->node[i].serving && limit_in(c->node[i].broker->view) < s->least_limit)
            s->least_limit = limit_in(c->node[i].broker->view);
    s->first = ruled->log.tags_n + 1;
    s->next_us = c->now_us + cluster_between(c, 100000, 400000);
    for (int i = 0; i < RULED_RECORDS; i++) {
        int32_t tag = tagged_new_tag(&ruled->log);
        int64_t n = ruled->n[tag] =
            cluster_between(c, ruled->limit - (ruled->limit > 0), ruled->limit + 3);
        ruled->is_invalid[tag] = n % 5 == 4 || n < s->least_limit;
        body = quoted(c, "%s{'tag':'#%d#','n':%d}\n", body, tag, (int)n);
    }
    (void)sim_http_start(c, &s->http, ANY_NODE,
                         (struct sim_request){"POST", "/v1/topics/ruled/records",
                                              "content-type: application/x-ndjson\n",
                                              slice_str(body)});
}

/* Returns whether the outcome is final. */
static bool check_ruled(struct cluster *c, int32_t tag, uint32_t at)
{
    const struct json_doc *doc = &ruled->doc;
    int64_t offset = response_int(doc, at, "offset"), status = response_int(doc, at, "status");
    if (offset >= 0) {
        ruled->stored++;
        tagged_told(c, &ruled->log, response_int(doc, at, "partition"), offset, tag);
        return true;
    }
    if (status == 503)
        return false;
    ruled->rejected++;
    if (status != (ruled->quarantines ? 202 : 422) ||
        !(ruled->is_invalid[tag] || ruled->n[tag] < ruled->limit))
        cluster_violation(c, "record %d, whose n is %d, has the wrong outcome: %.*s", tag,
                          (int)ruled->n[tag], SLICE_FMT(json_raw(doc, at)));
    return true;
}

static void on_ruled_response(struct cluster *c, struct sim_http *h)
{
    struct ruled_sender *s = (struct ruled_sender *)h;
    struct json_doc *doc = &ruled->doc;
    if (!h->is_complete || !response_parse(c, doc, bytes_slice(&h->body)))
        return;
    uint32_t list = json_get(doc, 0, "records");
    if (list == JSON_NONE || doc->node[list].count != RULED_RECORDS)
        return;
    int32_t tag = s->first;
    s->is_finished = c->ending;
    for (uint32_t at = json_first(doc, list); at != JSON_NONE; at = json_sibling(doc, list, at))
        s->is_finished &= check_ruled(c, tag++, at);
}

static void open_ruled(struct cluster *c)
{
    sim_gateway_enable(c);
    c->options.clock_ms = 0; /* the gateway's clock gives the timestamps */
    ruled = MEM_NEW(struct ruled);
    ruled->log.name = "ruled";
    ruled->quarantines = c->options.seed % 2;
    for (int i = 0; i < RULED_SENDERS; i++)
        ruled->sender[i].http.done = on_ruled_response;
}

static const char *ruled_documents(struct cluster *c)
{
    const char *more = quoted(c,
                              ",'mode':'%s','rules':[{'name':'own','expression':'value.n %% 5 != 4'"
                              "},{'name':'even','expression':'value.n %% 2 == 0','mode':'shadow'}]",
                              ruled->quarantines ? "quarantine" : "enforce");
    return quoted(c, "[%s]", tagged_documents(c, &ruled->log, NULL, more));
}

static void tick_ruled(struct cluster *c)
{
    raise_limit(c);
    for (struct ruled_sender *s = ruled->sender; s < ruled->sender + RULED_SENDERS; s++)
        if (sim_http_is_idle(c, &s->http, c->ending ? 20000000 : 700000) && !s->is_finished &&
            c->now_us >= s->next_us)
            send_ruled(c, s);
}

static void follow_ruled(struct cluster *c, struct sim_node *n)
{
    tagged_follow(c, &ruled->log, n);
}

static bool ruled_is_done(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "records under rules get no final outcome");
    for (int i = 0; i < RULED_SENDERS; i++)
        if (!ruled->sender[i].is_finished)
            return false;
    return tagged_is_settled(c, &ruled->log);
}

static void check_ruled_log(struct cluster *c)
{
    for (int32_t tag = 1; tag <= ruled->log.tags_n; tag++)
        if (ruled->is_invalid[tag] && ruled->log.place[tag].is_known)
            cluster_violation(c, "record %d is stored, although its n, %d, violates a rule", tag,
                              (int)ruled->n[tag]);
}

static void close_ruled(struct cluster *c)
{
    workload_report(c, "records under rules: stored %u, rejected %u; Policy versions %d",
                    ruled->stored, ruled->rejected, (int)ruled->limit);
    for (int i = 0; i < RULED_SENDERS; i++)
        sim_http_free(&ruled->sender[i].http);
    json_free(&ruled->doc);
    mem_free(ruled);
}

const struct workload workload_rules = {
    .option = "--rules",
    .plants = rule_plants,
    .open = open_ruled,
    .documents = ruled_documents,
    .topic = "ruled",
    .tick = tick_ruled,
    .stepped = follow_ruled,
    .is_done = ruled_is_done,
    .check_end = check_ruled_log,
    .close = close_ruled,
};
