/* The clients of replies.h: producers of orders and replies, and the service's owner. */
#include "harness/replies.h"

#include "harness/cluster_plant.h"
#include "harness/sim_gateway_impl.h"
#include "harness/table.h"
#include "replies/progress.h"
#include "replies/replies.h"
#include "txn/marker.h"

#include <stdio.h>

enum {
    SHOP_BATCH_MAX = 3,
    SHOP_OWNER_US = 400000,
    SHOP_DOUBT_US = 10000000,
    SHOP_PAGE_MAX = 60,
    PLANT_ABORTED_RECORD_COUNTS = 2000,
    PLANT_UNREAD_IS_UNANSWERED,
    PLANT_DISMISSAL_IGNORED,
    PLANT_HELD_ORDERS_FORGOTTEN,
    PLANT_ORDERS_BEGIN_FIRST,
    PLANT_REMOVED_REPLY_IGNORED,
};

static struct shop_clients {
    struct cluster *cluster;
    struct shop model;
    struct table_writer writer[SHOP_TOPICS];
    struct table_txn txn[PAID + 1];
    /* When the service first sends the reply, and the shop the order, of each ID; 0: never, or it
     * has been sent. */
    int64_t reply_us[SHOP_IDS], order_us[SHOP_IDS];
    int32_t ids_n;

    int64_t declare_us, owner_us;
    struct shop_query query;
    struct overdue_place after;
    int node;                     /* that is asked */
    uint64_t starts, round_stamp; /* see on_overdue_page */
    bool is_querying, is_last_round, is_done;
    bool is_reading; /* lane_take runs */
    unsigned pages, listed, dismissals;
    struct relation_status status;
} * shop;

/* In some histories, no replica of one topic reports in time for the declaration. */
WRAPPED(void, broker_report, struct broker *b, int64_t now_ms, struct arena *a, struct report *r)
{
    __real_broker_report(b, now_ms, a, r);
    for (size_t i = 0; shop && shop->cluster->options.seed % 6 == 3 && i < r->partitions_n; i++)
        if (!shop->model.key && slice_eq_str(r->partition[i].topic, shop_topic[PAID]))
            r->partition[i].topic = SLICE_LIT("unknown");
}

/* ---- Planted bugs ---- */

static const struct cluster_plant shop_plants[] = {
    {PLANT_ABORTED_RECORD_COUNTS, "201", "a record of an aborted transaction counts"},
    {PLANT_UNREAD_IS_UNANSWERED, "200", "orders become overdue while a partition is unreadable"},
    {PLANT_DISMISSAL_IGNORED, "200", "a dismissed record stays on the list"},
    {PLANT_HELD_ORDERS_FORGOTTEN, "201", "the next node forgets the orders in a bookmark"},
    {PLANT_ORDERS_BEGIN_FIRST, "200",
     "orders are checked from before the first reply that is read"},
    {PLANT_REMOVED_REPLY_IGNORED, "200", "a reply that was deleted unseen counts as missing"},
    {0},
};

WRAPPED(void, lane_take, struct lane *l, const struct lane_context *c, const struct poll_item *item)
{
    shop->is_reading = true;
    __real_lane_take(l, c, item);
    shop->is_reading = false;
}

WRAPPED(bool, txn_marker_read, const struct wire_batch *batch, struct txn_marker *out)
{
    bool is_marker = __real_txn_marker_read(batch, out);
    if (cluster_planted((enum plant)PLANT_ABORTED_RECORD_COUNTS) && shop->is_reading)
        out->commit = true;
    return is_marker;
}

WRAPPED(int64_t, lane_complete_ms, const struct lane *l)
{
    return cluster_planted((enum plant)PLANT_UNREAD_IS_UNANSWERED) && l->fault
               ? shop->cluster->now_us / 1000
               : __real_lane_complete_ms(l);
}

WRAPPED(int, join_remove_requests, struct join *j, join_test *test, void *arg, struct err *err)
{
    return cluster_planted((enum plant)PLANT_DISMISSAL_IGNORED)
               ? 0
               : __real_join_remove_requests(j, test, arg, err);
}

WRAPPED(struct progress *, progress_new, const struct progress_start *start)
{
    struct progress *p = __real_progress_new(start);
    shop->starts++;
    if (cluster_planted((enum plant)PLANT_HELD_ORDERS_FORGOTTEN))
        p->source->lane[0].held.n = 0;
    return p;
}

WRAPPED(bool, progress_seeks_replies, const struct progress *p)
{
    return !cluster_planted((enum plant)PLANT_ORDERS_BEGIN_FIRST) &&
           __real_progress_seeks_replies(p);
}

WRAPPED(void, join_note_loss, struct join *j, int64_t time_ms, bool was_seen)
{
    if (!cluster_planted((enum plant)PLANT_REMOVED_REPLY_IGNORED))
        __real_join_note_loss(j, time_ms, was_seen);
}

/* ---- Producers ---- */

/* Most replies are prompt. Others are missing, late, or precede their order. */
static void plan_order(struct cluster *c)
{
    int32_t id = ++shop->ids_n;
    uint64_t fate = cluster_random(c, 10);
    int64_t most_us = fate == 1 ? 6000000 : 500000;
    shop->order_us[id] = c->now_us + (fate == 2 ? cluster_between(c, 0, 3000000) : 0);
    shop->reply_us[id] = fate == 0 ? 0 : c->now_us + cluster_between(c, 0, most_us);
}

/* An ID whose time has come, or 0. Now and then it is one that was sent before. */
static int32_t take_due_id(struct cluster *c, int64_t *due_us)
{
    if (cluster_random(c, 60) == 0)
        return (int32_t)cluster_random(c, (uint64_t)shop->ids_n + 1);
    for (int32_t id = 1; id <= shop->ids_n; id++) {
        if (due_us[id] && due_us[id] <= c->now_us) {
            due_us[id] = 0;
            return id;
        }
    }
    return 0;
}

/* Some orders are free, have no ID or are tombstones. Some histories have old timestamps. */
static void add_shop_record(struct cluster *c, struct wire_batch_builder *b, int topic, int32_t id)
{
    uint64_t kind = topic == ORDERS ? cluster_random(c, 20) : 9;
    struct slice key = slice_str(quoted(c, "#%d#", id));
    struct slice value = slice_str(kind == 0 || topic == REFUSED
                                       ? quoted(c, "{'total':1}")
                                       : quoted(c, "{'id':'#%d#','total':%d}", id, kind != 1));
    int64_t time_ms = c->now_us / 1000 - (c->options.seed % 3 == 0 ? 3600000 : 0);
    wire_batch_builder_add(b, time_ms, key, kind == 2 ? SLICE_NULL : value, NULL, 0);
}

/* A batch that fails is not sent again: the model has only what the logs have. */
static void send_shop_batch(struct cluster *c, struct table_writer *w, int topic,
                            struct slice transactional_id)
{
    const struct sim_node *asked = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    const struct view_topic *t =
        asked->serving ? view_topic_by_name(asked->broker->view, slice_str(shop_topic[topic]))
                       : NULL;
    int leader = t ? t->partition[w->partition].leader - 1 : -1;
    struct wire_batch_builder b;
    if (leader < 0 || !c->node[leader].up)
        return;
    wire_batch_builder_init(&b, WIRE_CODEC_NONE);
    if (transactional_id.p) {
        b.attributes |= WIRE_BATCH_TRANSACTIONAL;
        b.producer_id = w->producer_id;
        b.producer_epoch = w->epoch;
        b.base_sequence = w->sequence;
    }
    int64_t *due_us = topic == ORDERS ? shop->order_us : shop->reply_us;
    w->n = 0;
    for (int32_t id; w->n < SHOP_BATCH_MAX && (id = take_due_id(c, due_us)) != 0; w->n++)
        add_shop_record(c, &b, topic, id);
    bytes_clear(&w->batch);
    if (w->n > 0 && wire_batch_builder_finish(&b, &w->batch, NULL) == 0)
        table_produce(c, w, shop_topic[topic], leader, transactional_id);
    wire_batch_builder_free(&b);
}

static void send_in_transaction(struct cluster *c, struct table_writer *w, struct slice id)
{
    send_shop_batch(c, w, (int)((struct table_txn *)w - shop->txn), id);
}

static void on_shop_produced(struct cluster *c, struct line *l, void *answer)
{
    (void)answer;
    line_pause(c, l);
}

static void tick_shop_producers(struct cluster *c)
{
    if (shop->ids_n + 1 < SHOP_IDS && cluster_random(c, 3) == 0)
        plan_order(c);
    for (int topic = 0; topic < SHOP_TOPICS; topic++) {
        struct table_writer *w = &shop->writer[topic];
        if (topic <= PAID)
            table_txn_tick(c, &shop->txn[topic]);
        if (!line_is_free(c, &w->line) || cluster_random(c, 3) > 0)
            continue;
        w->partition = (int32_t)cluster_random(c, SHOP_PARTITIONS);
        send_shop_batch(c, w, topic, SLICE_NULL);
    }
}

/* ---- The owner ---- */

static void request_anywhere(struct cluster *c, struct request *r)
{
    struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    if (!request_can_be_forwarded(r))
        n = c->leader < 0 ? NULL : &c->node[c->leader];
    if (n && n->serving && node_runs(c, n))
        control_ask(c, n, r, ASK_UNHEARD);
    else
        request_free(r);
}

static void declare_replies(struct cluster *c)
{
    for (struct shop_log *log = shop->model.log[ORDERS], *end = log + SHOP_PARTITIONS; log < end;
         log++)
        log->excluded_end = log->excluded_end < 0 ? log->end : log->excluded_end;
    request_anywhere(
        c, client_documents(
               c, quoted(c,
                         "[{'kind':'Producer','name':'billing','team':'ops','groups':['billing'],"
                         "'replies':[{'to':'r.orders','with':['r.paid',{'topic':'r.refused','id':"
                         "'key'}],'id':'/id','within':'%dms','when':'value.total > 0'}]}]",
                         cluster_random(c, 2) ? WITHIN_MIN_MS : WITHIN_MAX_MS)));
}

static void dismiss_order(struct cluster *c, struct overdue_place at)
{
    struct request *r = request_new(REQUEST_OVERDUE_DISMISS);
    relation_dismissal_set(r, &(struct relation_dismissal){.service = SLICE_LIT("billing"),
                                                           .topic = slice_str(shop_topic[ORDERS]),
                                                           .reason = SLICE_LIT("paid in cash"),
                                                           .partition = at.partition,
                                                           .offset = at.offset});
    shop->model.log[ORDERS][at.partition].record[at.offset].may_be_dismissed = true;
    shop->dismissals++;
    request_anywhere(c, r);
}

static void cut_replies(struct cluster *c)
{
    static struct slice guard = {(const uint8_t *)"loses-records", sizeof "loses-records" - 1};
    struct request *r = request_new(REQUEST_CUT);
    int64_t *offset = arena_zalloc(&r->arena, SHOP_PARTITIONS, sizeof *offset);
    int topic = (int)cluster_between(c, PAID, REFUSED);
    for (int i = 0; i < SHOP_PARTITIONS; i++)
        offset[i] = shop->model.log[topic][i].stable;
    r->name = slice_str(shop_topic[topic]);
    r->accept = (struct name_list){&guard, 1};
    r->cut = (struct request_cut){offset, SHOP_PARTITIONS};
    shop->model.has_cuts = true;
    request_anywhere(c, r);
}

static void dismiss_later(struct cluster *c, uint64_t place)
{
    if (!c->ending)
        dismiss_order(c, (struct overdue_place){.partition = (int32_t)(place / SHOP_OFFSETS),
                                                .offset = (int64_t)(place % SHOP_OFFSETS)});
}

static void on_overdue_page(void *arg, const struct overdue_page *page, const struct err *err)
{
    struct cluster *c = arg;
    shop->is_querying = false;
    shop->after = !err && page->more ? page->last : (struct overdue_place){0};
    if (err)
        return;
    cluster_trace(c, "a page has %zu of %lld orders, in state %d: %s", page->n,
                  (long long)page->status.overdue, (int)page->status.state, page->status.why);
    /* A cursor holds a deadline, which moves with `within` and when the logs are read again. */
    uint64_t stamp = page->view->version + shop->starts;
    if (shop->round_stamp != 0 && shop->round_stamp != stamp) {
        shop->model.round++;
        shop->is_last_round = false;
    }
    shop->round_stamp = stamp;
    shop_check_page(c, &shop->model, &shop->query, page);
    shop->status = page->status;
    shop->pages++;
    shop->listed += (unsigned)page->n;
    if (page->n > 0 && cluster_random(c, 2)) {
        struct overdue_place at = page->record[cluster_random(c, page->n)].place;
        cluster_after(c, 0, dismiss_later, (uint64_t)(at.partition * SHOP_OFFSETS + at.offset));
    }
    shop->is_last_round &= page->status.state == RELATION_CHECKING && !page->lacks_records &&
                           page->status.pending == 0;
    shop->is_done = shop->is_last_round && !page->more;
    if (shop->is_done)
        shop_check_round(c, &shop->model, &page->status);
    /* After jumps of most clocks, the doubt can last an hour. */
    shop->is_done |=
        c->now_us > c->faults_end_us + SHOP_DOUBT_US && !c->node[shop->node].clock.sure;
}

/* It also asks nodes that only believe that they check the relation. A cursor is used only at the
 * node that gave it. */
static void query_overdue(struct cluster *c)
{
    if (shop->after.due_ms == 0) {
        shop->node = (int)cluster_random(c, (uint64_t)c->nodes);
        shop->model.round++;
        shop->round_stamp = 0;
        shop->query.at_once = c->ending ? c->result->jumps > 0 : cluster_random(c, 4) == 0;
        shop->is_last_round = c->ending && shop_is_settled(c, &shop->model) &&
                              shop->model.log[ORDERS][0].included_from >= 0 &&
                              shop->model.log[ORDERS][1].included_from >= 0;
    }
    struct gateway *g = node_runs(c, &c->node[shop->node]) ? sim_gateway_core(c, shop->node) : NULL;
    if (!g) {
        shop->after = (struct overdue_place){0};
        return;
    }
    shop->query.sent_us = c->now_us;
    shop->query.version = gateway_view(g)->version;
    shop->is_querying = true;
    replies_query(g, &(struct overdue_query){.key = shop->model.key,
                                             .limit = 1 + cluster_random(c, SHOP_PAGE_MAX),
                                             .after = shop->after,
                                             .at_once = shop->query.at_once,
                                             .done = on_overdue_page,
                                             .arg = c});
    sim_gateway_schedule(c->gateways->of[shop->node]);
}

static void tick_shop(struct cluster *c)
{
    if (!c->ending)
        tick_shop_producers(c);
    if (shop->declare_us == 0)
        shop->declare_us = c->now_us + cluster_between(c, 0, 1500000);
    if (shop->model.key && !shop->is_querying && !shop->is_done && cluster_random(c, 8) == 0)
        query_overdue(c);
    if (c->now_us < shop->owner_us || c->now_us < shop->declare_us)
        return;
    shop->owner_us = c->now_us + cluster_between(c, 0, SHOP_OWNER_US);
    if (!shop->model.key || (!c->ending && cluster_random(c, 15) == 0))
        declare_replies(c);
    else if (!c->ending && c->options.seed % 5 == 0 && cluster_random(c, 6) == 0)
        cut_replies(c);
}

/* ---- The workload ---- */

static void open_shop(struct cluster *c)
{
    shop = MEM_NEW(struct shop_clients);
    shop->cluster = c;
    for (int i = 0; i < SHOP_PARTITIONS; i++)
        shop->model.log[ORDERS][i].excluded_end = shop->model.log[ORDERS][i].included_from = -1;
    for (int topic = 0; topic < SHOP_TOPICS; topic++)
        shop->writer[topic].line.heard = on_shop_produced;
    for (int topic = 0; topic <= PAID; topic++)
        shop->txn[topic] = (struct table_txn){
            .name = shop_topic[topic], .topic = shop_topic[topic], .send = send_in_transaction};
    sim_gateway_enable(c);
}

static const char *shop_documents(struct cluster *c)
{
    const char *all = quoted(c, "{'kind':'Producer','name':'shop','team':'ops','topics':['r.*'],"
                                "'principals':['anonymous']}");
    for (int topic = 0; topic < SHOP_TOPICS; topic++)
        all = quoted(c,
                     "%s,{'kind':'Topic','name':'%s','team':'ops','partitions':%d,'replicas':3,"
                     "'min_insync_replicas':2,'retention':{'time':'forever'},'key':{'format':"
                     "'string'},'value':{'format':'json','tombstones':'allow','schema':{'type':"
                     "'object','properties':{'id':{'type':'string'},'total':{'type':'integer'}},"
                     "'required':['total']}}}",
                     all, shop_topic[topic], SHOP_PARTITIONS);
    return quoted(c, "[%s]", all);
}

static void follow_shop_logs(struct cluster *c, struct sim_node *n)
{
    shop_follow_logs(c, &shop->model, n);
}

static void follow_shop_catalogue(struct cluster *c)
{
    shop_follow_catalogue(c, &shop->model);
}

static bool shop_is_done(struct cluster *c, char *why, size_t size)
{
    (void)c;
    (void)snprintf(why, size, "the list of overdue orders is not complete: %.120s",
                   shop->status.why);
    return shop->is_done;
}

static void close_shop(struct cluster *c)
{
    workload_report(c,
                    "replies: IDs %d, pages %u with %u orders, dismissals %u; in the end overdue "
                    "%lld, unknown %lld",
                    shop->ids_n, shop->pages, shop->listed, shop->dismissals,
                    (long long)shop->status.overdue, (long long)shop->status.unknown);
    for (int topic = 0; topic < SHOP_TOPICS; topic++)
        bytes_free(&shop->writer[topic].batch);
    for (int topic = 0; topic <= PAID; topic++)
        bytes_free(&shop->txn[topic].writer.batch);
    mem_free(shop);
    shop = NULL;
}

const struct workload workload_replies = {
    .option = "--replies",
    .plants = shop_plants,
    .excludes = (MODE_BIT(replies) - 1) | MODE_BIT(damage) | MODE_BIT(snapshots),
    .open = open_shop,
    .documents = shop_documents,
    .topic = "r.orders",
    .tick = tick_shop,
    .stepped = follow_shop_logs,
    .committed = follow_shop_catalogue,
    .is_done = shop_is_done,
    .close = close_shop,
};
