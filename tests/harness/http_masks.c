/* Readers of a topic whose mask, and whose Grant of clearance, keep changing. Invariants 124 and
 * 125. */
#include "catalogue/masks/view_personal.h"
#include "events/loop/loop.h"
#include "events/read/topic.h"
#include "harness/cluster_plant.h"
#include "harness/guest.h"
#include "harness/tagged.h"
#include "kafka/access/checks.h"

#include <inttypes.h>
#include <stdio.h>

enum { PLANT_WISH_IGNORED = 740, PLANT_OLD_LEADER_BELIEVED };
enum reader_kind { READS_PAGES, FOLLOWS, TAKES, READER_KINDS };

struct masked_reader {
    struct sim_http http; /* the first member */
    enum reader_kind kind;
    bool must_be_masked;
    unsigned reveals; /* masks->reveals when the request began */
    int64_t next_us;
};

static struct masks {
    struct tagged_topic log;
    struct sim_http sender;
    struct masked_reader reader[READER_KINDS];
    int32_t sent_tag;
    int64_t send_us, change_us;
    unsigned reveals;        /* commits after which anonymous clients see real records */
    uint64_t hidden_version; /* they have seen none since this version; 0: they do now */
    char cursor[200];        /* of the reader that follows */
    int64_t next[TAGGED_PARTITIONS];
    unsigned masked, real;
    struct json_doc doc;
} * masks;

static const struct cluster_plant mask_plants[] = {
    {PLANT_WISH_IGNORED, "124", "the broker does not mask for the gateway's own caller"},
    {PLANT_OLD_LEADER_BELIEVED, "124",
     "a masked feed takes records from a leader without the mask"},
    {0},
};

WRAPPED(enum disclosure, clearance_of, const struct broker *b, const struct request_row *row,
        const struct view_topic *t, enum disclosure_purpose purpose, bool as_uncleared)
{
    as_uncleared &= !cluster_planted((enum plant)PLANT_WISH_IGNORED);
    return __real_clearance_of(b, row, t, purpose, as_uncleared);
}

WRAPPED(void, read_topic_mask, struct read_topic *t)
{
    __real_read_topic_mask(t);
    if (cluster_planted((enum plant)PLANT_OLD_LEADER_BELIEVED))
        t->least_version = 0;
}

/* ---- the operator ---- */

static void note_commit(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *origin =
        view_mask_origin(v, view_topic_by_name(v, slice_str(masks->log.name)));
    bool is_hidden = origin && !view_is_cleared(v, &(struct caller){0}, origin);
    masks->reveals += !is_hidden;
    if (!is_hidden || !masks->hidden_version)
        masks->hidden_version = is_hidden ? v->version : 0;
    view_unref(v);
}

static struct request *next_change(struct cluster *c)
{
    static struct slice accepted[] = {{(const uint8_t *)"reveals-data", 12}};
    const struct view *v = catalogue_view(c->truth);
    bool has_access = v->access != NULL, hides = cluster_random(c, 3) > 0;
    view_unref(v);
    if (!has_access) {
        struct request *r = request_new(REQUEST_ACCESS);
        r->access.enforce = true;
        return r;
    }
    if (cluster_random(c, 2))
        return client_documents(c, quoted(c,
                                          "[{'kind':'Grant','name':'sees','principals':['%s'],"
                                          "'topics':['people'],'personal':true}]",
                                          hides ? "alice" : "anonymous"));
    const char *mask = hides ? ",'personal':{'mode':'mask','fields':['/tag']}" : "";
    struct request *r =
        client_documents(c, quoted(c, "[%s]", tagged_documents(c, &masks->log, NULL, mask)));
    r->accept = (struct name_list){accepted, 1};
    return r;
}

static void change_sometimes(struct cluster *c)
{
    if (c->ending || c->now_us < masks->change_us || c->leader < 0 || !c->node[c->leader].core ||
        !node_runs(c, &c->node[c->leader]))
        return;
    masks->change_us = c->now_us + cluster_between(c, 100000, 900000);
    struct request *r = next_change(c);
    control_make_root(r);
    control_ask(c, &c->node[c->leader], r, ASK_UNHEARD);
}

/* ---- clients ---- */

static void on_sent(struct cluster *c, struct sim_http *h)
{
    if (h->is_complete && h->status == 200)
        tagged_acknowledged(c, &masks->log, h, masks->sent_tag);
}

static void send_sometimes(struct cluster *c)
{
    if (!sim_http_is_idle(c, &masks->sender, 2000000) || c->ending || c->now_us < masks->send_us)
        return;
    masks->send_us = c->now_us + cluster_between(c, 10000, 150000);
    masks->sent_tag = tagged_new_tag(&masks->log);
    (void)sim_http_start(c, &masks->sender, ANY_NODE,
                         (struct sim_request){"POST", "/v1/topics/people/records",
                                              "content-type: application/x-ndjson\n",
                                              slice_str(tagged_value(c, masks->sent_tag, true))});
}

/* A change of feeds neither skips nor repeats a record. */
static void follow_items(struct cluster *c, const struct json_doc *doc, uint32_t items)
{
    for (uint32_t at = json_first(doc, items); at != JSON_NONE; at = json_sibling(doc, items, at)) {
        int64_t partition = response_int(doc, at, "partition"),
                offset = response_int(doc, at, "offset");
        ASSERT(partition >= 0 && partition < TAGGED_PARTITIONS);
        if (offset != masks->next[partition])
            cluster_violation(c,
                              "a reader of people/%" PRId64 " gets offset %" PRId64
                              " in the place of %" PRId64,
                              partition, offset, masks->next[partition]);
        masks->next[partition] = offset + 1;
    }
    struct slice next = json_raw(doc, json_get(doc, 0, "next"));
    (void)snprintf(masks->cursor, sizeof masks->cursor, "&cursor=%.*s", SLICE_FMT(next));
}

static void on_read(struct cluster *c, struct sim_http *h)
{
    struct masked_reader *r = (struct masked_reader *)h;
    struct json_doc *doc = &masks->doc;
    if (!h->is_complete || h->status != 200 || !response_parse(c, doc, bytes_slice(&h->body)))
        return;
    uint32_t items = json_get(doc, 0, "items");
    for (uint32_t at = json_first(doc, items); at != JSON_NONE; at = json_sibling(doc, items, at)) {
        int32_t tag = tag_in(json_raw(doc, at));
        masks->real += tag != NO_RECORD;
        masks->masked += tag == NO_RECORD;
        if (tag != NO_RECORD && r->must_be_masked && r->reveals == masks->reveals)
            cluster_violation(c, "node %d shows record %d to a reader without clearance",
                              h->node + 1, tag);
    }
    if (r->kind == FOLLOWS)
        follow_items(c, doc, items);
}

/* A page obeys the view of its gateway, and a take that of each leader. */
static bool is_hidden_at(const struct cluster *c, const struct masked_reader *r)
{
    const struct gateway *g = sim_gateway_core(c, r->http.node);
    if (!masks->hidden_version || !g || gateway_view(g)->version < masks->hidden_version)
        return false;
    for (int i = 0; i < c->nodes && r->kind == TAKES; i++)
        if (!c->node[i].serving || c->node[i].broker->view->version < masks->hidden_version)
            return false;
    return true;
}

static void read_sometimes(struct cluster *c, struct masked_reader *r)
{
    struct sim_request request = {.method = "GET",
                                  .target = "/v1/topics/people/records?order=newest&limit=20"};
    if (!sim_http_is_idle(c, &r->http, 3000000) || c->now_us < r->next_us ||
        (c->ending && r->kind != FOLLOWS))
        return;
    if (r->kind == FOLLOWS)
        request.target = quoted(c, "/v1/topics/people/records?wait=1s%s", masks->cursor);
    if (r->kind == TAKES)
        request = (struct sim_request){
            .method = "POST", .target = "/v1/topics/people/queues/g/take?max=5&wait=1s&lock=1s"};
    r->next_us = c->now_us + cluster_between(c, 5000, 100000);
    r->reveals = masks->reveals;
    r->must_be_masked = sim_http_start(c, &r->http, ANY_NODE, request) && is_hidden_at(c, r);
}

/* ---- the workload ---- */

static void open_masks(struct cluster *c)
{
    sim_gateway_enable(c);
    c->options.clock_ms = 0; /* the gateway's clock gives the timestamps */
    masks = MEM_NEW(struct masks);
    masks->log.name = "people";
    masks->sender.done = on_sent;
    for (int i = 0; i < READER_KINDS; i++)
        masks->reader[i] =
            (struct masked_reader){.http.done = on_read, .kind = (enum reader_kind)i};
}

static const char *masks_documents(struct cluster *c)
{
    return quoted(c, "[%s," ACCESS_FOR_ALL "]", tagged_documents(c, &masks->log, NULL, ""));
}

static void tick_masks(struct cluster *c)
{
    change_sometimes(c);
    send_sometimes(c);
    for (int i = 0; i < READER_KINDS; i++)
        read_sometimes(c, &masks->reader[i]);
}

static void follow_masks(struct cluster *c, struct sim_node *n)
{
    tagged_follow(c, &masks->log, n);
}

static bool masks_are_done(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "the reader of masked records does not reach the end");
    for (int i = 0; i < TAGGED_PARTITIONS; i++)
        if (masks->next[i] < masks->log.partition[i].committed)
            return false;
    return tagged_is_settled(c, &masks->log);
}

static void close_masks(struct cluster *c)
{
    workload_report(c, "records read: masked %u, real %u", masks->masked, masks->real);
    if (masks->masked > 0)
        workload_took_effect(c, MODE_masks);
    sim_http_free(&masks->sender);
    for (int i = 0; i < READER_KINDS; i++)
        sim_http_free(&masks->reader[i].http);
    json_free(&masks->doc);
    mem_free(masks);
}

const struct workload workload_masks = {
    .option = "--masks",
    .plants = mask_plants,
    .excludes = MODE_BIT(link),
    .in_pair = &workload_masks_in_pair,
    .open = open_masks,
    .documents = masks_documents,
    .topic = "people",
    .tick = tick_masks,
    .stepped = follow_masks,
    .committed = note_commit,
    .is_done = masks_are_done,
    .close = close_masks,
};
