/* How far consumer groups are behind, on the control thread: every interval for all groups that
 * this node coordinates, and when asked for one group.
 *
 *   the data thread walks over its groups, a little in each turn      -> rows
 *   their leaders are asked, this node's own data thread among them   -> how far they are
 *   the rows become metrics, or the answer
 *
 * A round belongs to one place at a time: to a message to the data thread, to the calls that are
 * under way, or to the control thread while it runs. */
#include "control/internal.h"

#include "base/mem.h"
#include "broker/health.h"
#include "broker/lag.h"
#include "control/group_describe.h"
#include "control/lag_division.h"
#include "control/lag_flows.h"
#include "group/share.h"
#include "policy/webhooks/webhook_group.h"

#include <string.h>

enum {
    WALK_ROWS = 2048, /* of one turn of the data thread */
    LOOK_COST = 2048, /* the same: a partition costs one, the look-up of a time many */
    LOOK_TIME_COST = 128,
    CALL_MS = 2000,
    LOOKS_MAX = 64,  /* questions of other nodes under way */
    ROUNDS_MAX = 64, /* questions about one group under way */
    LEADERS_MAX = 128,
};

struct round {
    struct control *control;
    struct lag *lag;
    struct broker_walk walk;
    bool omits_dormant, skips_group; /* in this walk; the group at which it stands */
    bool has_unassigned;             /* this walk has added rows by broker_group_unassigned */
    size_t waiting;
    int64_t began_ms;
    /* About one group: */
    struct group_tell *tell; /* owned; NULL: about all */
    control_group_done done;
    void *arg;
};

/* A question to this node's data thread. */
struct look {
    struct control *control;
    struct round *round; /* of this node; NULL: of another, answered with `to` */
    struct link_answer *to;
    struct bytes asks, told;
    size_t n, at, times;
};

struct call_to {
    struct round *round;
    int32_t node;
};

struct lagging {
    struct lag *last; /* owned; NULL: none yet */
    bool busy;
    int64_t next_ms;
    size_t looks, rounds;
    uint64_t unknown_total;
    struct metric_set metrics; /* under the control's lock */
    struct alarms alarms;      /* likewise */
};

void lagging_open(struct control *c)
{
    c->lagging = MEM_NEW(struct lagging);
}

static void round_free(struct round *r)
{
    lag_free(r->lag);
    group_tell_free(r->tell);
    mem_free(r);
}

static void look_free(struct look *k)
{
    bytes_free(&k->asks);
    bytes_free(&k->told);
    mem_free(k);
}

static void with_broker(struct control *c, void (*call)(void *arg, struct broker *b), void *arg)
{
    c->config.hooks.with_broker(c->config.hooks.arg, call, arg);
}

/* ---- the end of a round ---- */

/* As at a leader, a loss takes precedence over a risk. */
static void alarm_backlog(const struct lag *l, struct alarms *out)
{
    int64_t after_ms = thread_boot_ms() - BROKER_QUEUE_LOSS_ALARM_MS, now_ms = thread_time_ms();
    const struct lag_row *loss = lag_find_loss(l, after_ms);
    const struct lag_row *r = loss ? loss : lag_find_at_risk(l, BROKER_QUEUE_RISK_PERCENT, now_ms);
    if (!r)
        return;
    broker_alarm_backlog(l->group[r->group].id, l->topic[r->topic].name, r->partition, r == loss,
                         out);
    omissions_add(&out->omitted, OMITTED_EXACTLY, "queue-backlogs", SLICE_NULL,
                  lag_count_backlogs(l, after_ms, BROKER_QUEUE_RISK_PERCENT, now_ms) - 1);
}

static void publish(struct control *c, struct round *r)
{
    struct lagging *g = c->lagging;
    struct metric_set set = {0};
    g->unknown_total += lag_unknown(r->lag);
    lag_metrics(r->lag, thread_time_ms(), thread_boot_ms() - r->began_ms, g->unknown_total, &set);
    struct alarms alarms = {0};
    lag_note_losses(r->lag, thread_boot_ms());
    alarm_backlog(r->lag, &alarms);
    pthread_mutex_lock(&c->lock);
    alarms_free(&g->alarms);
    g->alarms = alarms;
    struct metric_set old = g->metrics;
    g->metrics = set;
    pthread_mutex_unlock(&c->lock);
    metric_set_free(&old);
    if ((r->lag->rows_n > 0 || (g->last && g->last->rows_n > 0)) && !c->stopping)
        with_broker(c, lag_flows_apply, lag_flows_new(r->lag, thread_time_ms()));
    lag_free(g->last);
    g->last = r->lag;
    r->lag = NULL;
    g->busy = false;
}

static void finish(struct round *r)
{
    struct control *c = r->control;
    if (!r->tell) {
        publish(c, r);
    } else {
        struct bytes text = {0};
        c->lagging->rounds--;
        group_tell_end(r->tell, r->lag, thread_time_ms(), &text);
        r->done(r->arg, r->tell->error, bytes_slice(&text));
        bytes_free(&text);
    }
    round_free(r);
}

static void came(struct round *r)
{
    if (--r->waiting == 0)
        finish(r);
}

/* ---- how far partitions are: on the data thread ---- */

static void looked(struct control *c, void *arg);

static void look_step(void *arg, struct broker *b)
{
    struct look *k = arg;
    if (!b) { /* nobody waits any more: the control has gone */
        if (k->round)
            round_free(k->round);
        look_free(k);
        return;
    }
    for (int cost = 0; k->at < k->n && cost < LOOK_COST; k->at++) {
        struct lag_ask a = lag_ask_at(bytes_slice(&k->asks), k->at);
        struct broker_lag at;
        bool timed = broker_lag_look(b, a.topic, a.partition, a.offset, a.time_of,
                                     k->times < LAG_TIMES_MAX, &at);
        lag_add_told(&k->told,
                     &(struct lag_told){at.known, at.start, at.end, at.first, at.time_ms});
        k->times += timed;
        cost += timed ? LOOK_TIME_COST : 1;
    }
    if (k->at < k->n)
        with_broker(k->control, look_step, k);
    else
        control_task(k->control, looked, k);
}

static void looked(struct control *c, void *arg)
{
    struct look *k = arg;
    if (k->round) {
        lag_take_told(k->round->lag, control_self(c), bytes_slice(&k->told));
        came(k->round);
    } else {
        c->lagging->looks--;
        if (c->link)
            link_answer(c->link, k->to, ERR_OK, bytes_slice(&k->told));
    }
    look_free(k);
}

static void look(struct control *c, struct round *r, struct link_answer *to, struct slice asks,
                 size_t n)
{
    struct look *k = MEM_NEW(struct look);
    *k = (struct look){.control = c, .round = r, .to = to, .n = n};
    bytes_add_slice(&k->asks, asks);
    lag_begin_told(&k->told);
    with_broker(c, look_step, k);
}

void lag_asked(struct control *c, struct slice body, struct link_answer *to)
{
    struct lagging *g = c->lagging;
    size_t n;
    if (!lag_asks_ok(body, &n)) {
        link_answer(c->link, to, ERR_UNSUPPORTED, SLICE_LIT("not a valid request"));
    } else if (!c->data_runs || g->looks == LOOKS_MAX) {
        link_answer(c->link, to, ERR_UNAVAILABLE, SLICE_LIT("no status is available yet"));
    } else {
        g->looks++;
        look(c, NULL, to, body, n);
    }
}

/* ---- asking the leaders ---- */

static void on_told(void *arg, enum err_code code, struct slice body)
{
    struct call_to *t = arg;
    if (code == ERR_OK)
        lag_take_told(t->round->lag, t->node, body);
    came(t->round);
    mem_free(t);
}

static void ask_leader(struct control *c, struct round *r, int32_t node)
{
    struct bytes asks = {0};
    size_t n;
    lag_encode_asks(r->lag, node, &asks, &n);
    r->waiting++;
    if (node == control_self(c)) {
        look(c, r, NULL, bytes_slice(&asks), n);
    } else if (!c->link) {
        r->waiting--; /* a view of other nodes on one that is alone: nobody to ask */
    } else {
        struct call_to *t = MEM_NEW(struct call_to);
        *t = (struct call_to){r, node};
        link_call(c->link, node, LINK_BULK, LINK_LAG, bytes_slice(&asks), CALL_MS, on_told, t);
    }
    bytes_free(&asks);
}

static void ask_leaders(struct control *c, struct round *r)
{
    int32_t asked[LEADERS_MAX];
    size_t n = 0;
    r->waiting = 1;
    for (size_t i = 0; i < r->lag->rows_n && !c->stopping; i++) {
        int32_t leader = r->lag->row[i].leader;
        size_t k = 0;
        while (k < n && asked[k] != leader)
            k++;
        if (k < n || leader < 0 || n == LEADERS_MAX)
            continue;
        asked[n++] = leader;
        ask_leader(c, r, leader);
    }
    came(r);
}

static void walked(struct control *c, void *arg)
{
    struct round *r = arg;
    lag_arrange(r->lag);
    if (c->lagging->last) {
        lag_remember(r->lag, c->lagging->last);
        lag_note_progress(r->lag, c->lagging->last, thread_time_ms());
    }
    ask_leaders(c, r);
}

/* ---- what is committed: on the data thread ---- */

struct walk {
    struct round *round;
    struct broker *broker;
};

/* Returns the row, or NULL if it is left out. */
static struct lag_row *add_row(struct walk *w, const struct group_offset_fact *o)
{
    struct lag *l = w->round->lag;
    uint8_t id[16];
    int32_t leader;
    if (!broker_lag_place(w->broker, o->topic, o->partition, id, &leader) ||
        !lag_add_row(l, lag_add_topic(l, o->topic, id), o->partition, leader, o->offset,
                     o->committed_ms))
        return NULL;
    if (w->round->tell)
        group_tell_reader(w->round->tell, l, o);
    struct lag_row *row = &l->row[l->rows_n - 1];
    row->is_reset = o->is_reset;
    row->moved = o->moved;
    return row;
}

static void walk_offset(void *arg, const struct group_offset_fact *o)
{
    const struct walk *w = arg;
    if (!w->round->skips_group)
        add_row(arg, o);
}

static void walk_unassigned(void *arg, const struct group_offset_fact *o)
{
    const struct walk *w = arg;
    w->round->has_unassigned = true;
    add_row(arg, o);
}

static void walk_queue(void *arg, const struct group_offset_fact *o)
{
    struct lag_row *row = add_row(arg, o);
    if (!row)
        return;
    const struct walk *w = arg;
    const struct lag_group *g = &w->round->lag->group[row->group];
    row->has_webhook = broker_group_has_webhook(w->broker, g->id, o->topic);
    row->had_webhook = !row->has_webhook && g->members == 0 && webhook_name_of_group(g->id).n > 0;
    w->round->lag->topic[row->topic].retention_ms = broker_retention_ms(w->broker, o->topic);
    row->is_queue = true;
    row->finished = o->front - o->offset - o->unfinished;
}

static void walk_group(void *arg, const struct group_fact *g)
{
    struct walk *w = arg;
    w->round->skips_group = g->is_dormant && w->round->omits_dormant;
    if (w->round->skips_group)
        return;
    lag_set_holder(w->round->lag, g->holder);
    lag_add_group(w->round->lag, g->id, g->protocol_type, g->state, g->members_n);
    if (g->is_dormant)
        lag_set_dormant(w->round->lag);
    if (group_fact_is_share(g))
        broker_group_queues(w->broker, g->id, walk_queue, w);
    else if (!w->round->omits_dormant && w->round->lag->rows_left_out == 0)
        broker_group_unassigned(w->broker, g, walk_unassigned, w);
}

static struct lag *seeded_lag(void)
{
    struct lag *l = lag_new();
    map_init(&l->groups, thread_clock_ns()); /* clients choose these keys */
    return l;
}

/* If not everything has fitted, the walk is repeated without the dormant groups and the unassigned
 * partitions, and then with the room divided among the holders. */
static bool walk_again(struct round *r)
{
    struct lag *first = r->lag;
    bool may_divide = !first->is_divided && first->holders_n >= 2;
    bool may_omit = first->dormant_n > 0 || r->has_unassigned;
    if (first->groups_left_out + first->rows_left_out == 0 || (!may_divide && !may_omit))
        return false;
    r->lag = seeded_lag();
    r->walk = (struct broker_walk){0};
    r->omits_dormant = true;
    r->has_unassigned = false;
    if (!may_omit)
        lag_divide(r->lag, first);
    lag_free(first);
    return true;
}

static void walk_step(void *arg, struct broker *b)
{
    struct walk w = {arg, b};
    struct control *c = w.round->control;
    if (!b)
        round_free(w.round);
    else if (broker_groups_walk(b, &w.round->walk, WALK_ROWS, walk_group, walk_offset, &w) ||
             walk_again(w.round))
        with_broker(c, walk_step, w.round);
    else
        control_task(c, walked, w.round);
}

static void walk_one(void *arg, struct broker *b)
{
    struct walk w = {arg, b};
    struct group_tell *t = w.round->tell;
    struct group_fact fact;
    if (!b) {
        round_free(w.round);
        return;
    }
    const struct group_shard *shard = group_tell_begin(t, b, &fact);
    if (shard) {
        walk_group(&w, &fact);
        group_each_offset(shard, t->id, walk_offset, &w);
        group_each_uncommitted(shard, t->id, walk_offset, &w);
    }
    control_task(w.round->control, walked, w.round);
}

/* ---- beginning ---- */

static struct round *round_new(struct control *c)
{
    struct round *r = MEM_NEW(struct round);
    r->control = c;
    r->lag = seeded_lag();
    r->began_ms = thread_boot_ms();
    return r;
}

void lag_tick(struct control *c, int64_t now_ms)
{
    struct lagging *g = c->lagging;
    int64_t every_ms = c->config.group_lag_ms;
    if (!every_ms || !c->data_runs || c->stopping || g->busy || now_ms < g->next_ms)
        return;
    g->busy = true;
    g->next_ms = now_ms + every_ms;
    with_broker(c, walk_step, round_new(c));
}

struct one {
    struct group_tell *tell;
    control_group_done done;
    void *arg;
};

static void begin_one(struct control *c, void *arg)
{
    struct one *o = arg;
    struct lagging *g = c->lagging;
    if (c->stopping || !c->data_runs || g->rounds == ROUNDS_MAX) {
        o->done(o->arg, c->data_runs && !c->stopping ? CONTROL_GROUP_BUSY : CONTROL_GROUP_STARTS,
                SLICE_NULL);
        group_tell_free(o->tell);
    } else {
        struct round *r = round_new(c);
        r->tell = o->tell;
        r->tell->has_controller = member_controller(c->member) >= 0;
        r->done = o->done;
        r->arg = o->arg;
        g->rounds++;
        with_broker(c, walk_one, r);
    }
    mem_free(o);
}

void control_group(struct control *c, struct slice group_id, control_group_done done, void *arg)
{
    struct one *o = MEM_NEW(struct one);
    *o = (struct one){group_tell_new(group_id, control_self(c)), done, arg};
    control_task(c, begin_one, o);
}

bool lag_last_sums(struct control *c, struct slice group_id, struct lag_sums *out)
{
    const struct lag *l = c->lagging->last;
    const struct lag_group *g = l ? lag_find_group(l, group_id) : NULL;
    if (g)
        *out = lag_sum(l, g, thread_time_ms());
    return g != NULL;
}

void control_lag_metrics(struct control *c, struct metric_set *out)
{
    pthread_mutex_lock(&c->lock);
    metric_set_append(out, &c->lagging->metrics);
    pthread_mutex_unlock(&c->lock);
}

void control_lag_alarms(struct control *c, struct alarms *out)
{
    pthread_mutex_lock(&c->lock);
    alarms_append(out, &c->lagging->alarms);
    pthread_mutex_unlock(&c->lock);
}

void lagging_free(struct control *c)
{
    struct lagging *g = c->lagging;
    lag_free(g->last);
    metric_set_free(&g->metrics);
    alarms_free(&g->alarms);
    mem_free(g);
}
