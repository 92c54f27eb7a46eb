/* Topics are created as on a single node, and get their replicas through all faults, while their
 * file is applied again and again. Invariants 310 and 311. */
#include "catalogue/replica_growth.h"
#include "catalogue/view_defaults.h"
#include "harness/cluster_plant.h"
#include "harness/tagged.h"
#include "harness/workload.h"

#include <stdio.h>

#define GROWTH_STATED   "growth.stated"
#define GROWTH_CONTRACT "growth.contract"
#define GROWTH_PLAIN    "growth.plain"

enum {
    GROWTH_REQUEST_AGAIN_US = 300000,
    PLANT_STATED_REPLICAS_GROW = 3100,
    PLANT_MINIMUM_RISES_EARLY,
    PLANT_UNSTATED_REPLICAS_STAY,
};

static const char *const growing[] = {GROWTH_CONTRACT, GROWTH_CONTRACT ".quarantine", GROWTH_PLAIN};
enum { GROWING_N = sizeof growing / sizeof *growing };

static struct growth {
    int64_t request_us;
    unsigned applied_n;
    bool has_minimum; /* the contract has got its min_insync_replicas of 2 */
} * growth;

/* ---- planted bugs ---- */

static const struct cluster_plant growth_plants[] = {
    {PLANT_STATED_REPLICAS_GROW, "310", "the controller ignores which fields are stated"},
    {PLANT_MINIMUM_RISES_EARLY, "311", "a contract gets its numbers before the copies are in sync"},
    {PLANT_UNSTATED_REPLICAS_STAY, "310", "a topic without a contract gets no replicas"},
    {0},
};

WRAPPED(bool, replica_growth_applies, const struct view *v, const struct view_topic *t)
{
    if (cluster_planted((enum plant)PLANT_STATED_REPLICAS_GROW) &&
        slice_eq_str(t->name, GROWTH_STATED))
        return true;
    if (cluster_planted((enum plant)PLANT_UNSTATED_REPLICAS_STAY) &&
        slice_eq_str(t->name, GROWTH_PLAIN))
        return false;
    return __real_replica_growth_applies(v, t);
}

WRAPPED(bool, replica_growth_is_complete, const struct view *v, const struct view_topic *t)
{
    if (cluster_planted((enum plant)PLANT_MINIMUM_RISES_EARLY))
        return t->contract && __real_replica_growth_applies(v, t);
    return __real_replica_growth_is_complete(v, t);
}

/* ---- requests ---- */

/* The first version is completed as on a single node. Each later one has another description. */
static struct request *growth_apply(struct cluster *c, const struct view *v)
{
    struct defaults_source defaults = view_defaults(v);
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    if (!view_topic_by_name(v, SLICE_LIT(GROWTH_CONTRACT)))
        defaults = (struct defaults_source){.nodes_n = 1};
    const char *text = quoted(c,
                              "{'kind':'Topic','name':'" GROWTH_CONTRACT "','team':'ops',"
                              "'description':'version %u','partitions':3,'mode':'quarantine',"
                              "'value':{'format':'bytes'}}",
                              growth->applied_n++);
    int code = json_parse(&doc, slice_str(text), NULL, NULL);
    struct request *r = request_new(REQUEST_APPLY);
    r->apply.documents = MEM_NEW(struct request_document);
    r->apply.documents_n = 1;
    r->apply.documents->document = document_parse_with_defaults(&doc, 0, &defaults, &errors);
    ASSERT(code == 0 && r->apply.documents->document != NULL);
    json_free(&doc);
    return r;
}

static struct request *growth_create(void)
{
    struct request *r = request_new(REQUEST_TOPIC_CREATE);
    r->name = SLICE_LIT(GROWTH_PLAIN);
    r->topic = (struct request_topic){.partitions = 3, .replicas = 1, .leaves_replicas = true};
    return r;
}

static void growth_tick(struct cluster *c)
{
    struct sim_node *n = c->leader < 0 ? NULL : &c->node[c->leader];
    if (c->now_us < growth->request_us || !n || !n->core || !node_runs(c, n))
        return;
    growth->request_us = c->now_us + GROWTH_REQUEST_AGAIN_US;
    const struct view *v = catalogue_view(c->truth);
    if (!view_topic_by_name(v, SLICE_LIT(GROWTH_PLAIN)))
        control_ask(c, n, growth_create(), ASK_UNHEARD);
    else if (!c->ending || !view_topic_by_name(v, SLICE_LIT(GROWTH_CONTRACT)))
        control_ask(c, n, growth_apply(c, v), ASK_UNHEARD);
    view_unref(v);
}

/* ---- checks ---- */

static bool is_replicated(const struct view_topic *t)
{
    for (int32_t i = 0; t && i < t->partitions_n; i++)
        if (t->partition[i].isr_n < DEFAULT_REPLICAS)
            return false;
    return t != NULL && t->min_insync_replicas == 2;
}

/* 310 */
static void check_stated(struct cluster *c, const struct view *v)
{
    const struct view_topic *stated = view_topic_by_name(v, SLICE_LIT(GROWTH_STATED));
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT(GROWTH_CONTRACT));
    const struct view_partition *p = stated ? &stated->partition[0] : NULL;
    if (p && (p->target_n ? p->target_n : p->replicas_n) != 1)
        cluster_violation(c, "a topic that states one replica gets more");
    if (t && replica_choice_of(t) != REPLICAS_LEFT)
        cluster_violation(c, "a contract states replicas that its file omits");
}

/* 311 */
static void check_minimum(struct cluster *c, const struct view *v)
{
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT(GROWTH_CONTRACT));
    bool has_minimum = t && t->min_insync_replicas == 2;
    if (growth->has_minimum && !has_minimum)
        cluster_violation(c, "an apply takes back the minimum of a contract that has grown");
    if (has_minimum && !growth->has_minimum &&
        !(is_replicated(t) && is_replicated(view_quarantine(v, t))))
        cluster_violation(c, "a contract needs two copies before all replicas are in sync");
    growth->has_minimum = has_minimum;
}

static void growth_committed(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    check_stated(c, v);
    check_minimum(c, v);
    view_unref(v);
}

/* 310 */
static bool growth_is_done(struct cluster *c, char *why, size_t size)
{
    const struct view *v = catalogue_view(c->truth);
    size_t i = 0;
    while (i < GROWING_N && is_replicated(view_topic_by_name(v, slice_str(growing[i]))))
        i++;
    view_unref(v);
    if (i < GROWING_N)
        (void)snprintf(why, size, "%s does not get three replicas", growing[i]);
    return i == GROWING_N;
}

/* ---- the workload ---- */

static const char *growth_documents(struct cluster *c)
{
    return quoted(c,
                  "[{'kind':'Policy','name':'growth','prefix':'growth.','governance':'optional'},"
                  "{'kind':'Topic','name':'" GROWTH_STATED "','team':'ops','replicas':1,"
                  "'value':{'format':'bytes'}}]");
}

static void growth_open(struct cluster *c)
{
    (void)c;
    growth = MEM_NEW(struct growth);
}

static void growth_close(struct cluster *c)
{
    workload_report(c, "growth: %u applies", growth->applied_n);
    mem_free(growth);
}

const struct workload workload_growth = {
    .option = "--growth",
    .plants = growth_plants,
    .excludes = (MODE_BIT(growth) - 1) | MODE_BIT(damage) | MODE_BIT(snapshots),
    .open = growth_open,
    .documents = growth_documents,
    .topic = GROWTH_STATED,
    .tick = growth_tick,
    .committed = growth_committed,
    .is_done = growth_is_done,
    .close = growth_close,
};
