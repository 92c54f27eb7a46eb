/* What the control planes of the simulated cluster send each other: messages that may be lost, and
 * calls that are answered or run out of time. What was meant for a node's former life never reaches
 * the next one. */
#include "harness/cluster_impl.h"

enum { SILENCE_US = 400000 }; /* until a call to a node that is not there is given up */

void letter_free(struct letter *l)
{
    if (l)
        bytes_free(&l->body);
    mem_free(l);
}

static void post(struct cluster *c, int to, uint64_t life, struct letter letter, int64_t delay_us)
{
    struct letter *l = mem_alloc(sizeof *l);
    *l = letter;
    cluster_push(c, (struct item){.kind = ITEM_LETTER, .node = to, .life = life, .letter = l},
                 delay_us);
}

/* In order; now and then something holds the connection up. */
static int64_t way_us(struct cluster *c, int from, int to)
{
    int64_t us =
        cluster_random(c, 30) ? cluster_between(c, 50, 1500) : cluster_between(c, 0, 250000);
    int64_t at_us = c->now_us + us, *last_us = &c->letter_us[from][to];
    *last_us = at_us > *last_us ? at_us : *last_us + 1;
    return *last_us - c->now_us;
}

static struct bytes copy(struct slice s)
{
    struct bytes b = {0};
    bytes_add_slice(&b, s);
    return b;
}

/* ---- sending ---- */

static void send_one(struct cluster *c, struct sim_node *n, int to, const struct member_effect *e)
{
    if (to == n->at || to < 0 || to >= c->nodes || !c->node[to].core ||
        cluster_random(c, 1000000) < c->options.loss_ppm)
        return;
    post(c, to, c->node[to].life,
         (struct letter){.kind = LETTER_MESSAGE,
                         .from = n->at,
                         .message = e->message,
                         .body = copy(bytes_slice(&e->body))},
         way_us(c, n->at, to));
}

static void call(struct cluster *c, struct sim_node *n, struct member_effect *e)
{
    int to = e->node - 1;
    MEM_ROOM(c->call, c->calls_n, c->calls_cap, 64);
    uint64_t number = ++c->calls;
    c->call[c->calls_n++] =
        (struct sim_call){.number = number, .id = e->id, .from = n->at, .life = n->life};
    bool there = c->node[to].core && nodes_linked(c, n->at, to);
    if (there)
        post(c, to, c->node[to].life,
             (struct letter){.kind = LETTER_CALL,
                             .from = n->at,
                             .call = e->call,
                             .number = number,
                             .body = e->body},
             way_us(c, n->at, to));
    else
        bytes_free(&e->body);
    e->body = (struct bytes){0};
    post(c, n->at, n->life, (struct letter){.kind = LETTER_LOST, .from = to, .number = number},
         there ? e->within_ms * 1000 : SILENCE_US);
}

static struct sim_call *find_call(struct cluster *c, uint64_t number)
{
    for (size_t i = 0; i < c->calls_n; i++)
        if (c->call[i].number == number)
            return &c->call[i];
    return NULL;
}

static void answer(struct cluster *c, struct sim_node *n, struct member_effect *e)
{
    const struct sim_call *k = find_call(c, (uint64_t)(uintptr_t)e->to);
    if (!k)
        return; /* nobody waits any more */
    post(c, k->from, k->life,
         (struct letter){.kind = LETTER_RETURN,
                         .from = n->at,
                         .number = k->number,
                         .code = e->code,
                         .body = e->body},
         way_us(c, n->at, k->from));
    e->body = (struct bytes){0};
}

void link_carry(struct cluster *c, struct sim_node *n, struct member_effect *e)
{
    if (e->kind == MEMBER_DO_CALL)
        call(c, n, e);
    else if (e->kind == MEMBER_DO_RETURN)
        answer(c, n, e);
    else if (e->node)
        send_one(c, n, e->node - 1, e);
    else
        for (int i = 0; i < c->nodes; i++)
            send_one(c, n, i, e);
}

/* ---- receiving ---- */

static void take_return(struct cluster *c, struct sim_node *n, struct letter *l)
{
    struct sim_call *k = find_call(c, l->number);
    if (!k)
        return;
    uint64_t id = k->id;
    *k = c->call[--c->calls_n];
    bool lost = l->kind == LETTER_LOST;
    control_event(c, n,
                  &(struct member_event){.kind = MEMBER_ON_RETURN,
                                         .id = id,
                                         .code = lost ? ERR_UNAVAILABLE : l->code,
                                         .body = bytes_slice(&l->body)});
}

void link_letter(struct cluster *c, struct sim_node *n, struct letter *l)
{
    if (!n->core || (l->kind != LETTER_LOST && !nodes_linked(c, l->from, n->at)))
        return;
    if (l->kind != LETTER_LOST)
        n->heard_us = c->now_us; /* even if its sender has died since */
    switch (l->kind) {
    case LETTER_MESSAGE:
        control_event(c, n,
                      &(struct member_event){.kind = MEMBER_ON_MESSAGE,
                                             .node = l->from + 1,
                                             .message = l->message,
                                             .body = bytes_slice(&l->body)});
        break;
    case LETTER_CALL:
        control_event(c, n,
                      &(struct member_event){.kind = MEMBER_ON_CALL,
                                             .node = l->from + 1,
                                             .call = l->call,
                                             .body = bytes_slice(&l->body),
                                             .to = (void *)(uintptr_t)l->number});
        break;
    case LETTER_RETURN:
    case LETTER_LOST:
        take_return(c, n, l);
        break;
    }
}

/* ---- connections ---- */

static void connection(struct cluster *c, struct sim_node *n, const struct sim_node *k)
{
    uint64_t life = k->core ? k->life + 1 : 0;
    bool linked = nodes_linked(c, n->at, k->at) && nodes_linked(c, k->at, n->at);
    uint64_t *has = &n->connected[k->at];
    if (*has == life && (linked || !life))
        return;
    if (*has) { /* a process that has ended is noticed soon, a cut later */
        if (!nodes_linked(c, k->at, n->at) ? cluster_random(c, 50) : cluster_random(c, 4))
            return;
        *has = 0;
    } else if (linked && node_runs(c, k)) {
        *has = life;
    } else {
        return;
    }
    control_event(
        c, n, &(struct member_event){.kind = MEMBER_ON_PEER, .node = k->at + 1, .yes = *has != 0});
}

void link_tick_all(struct cluster *c)
{
    for (int i = 0; i < c->nodes; i++)
        for (int k = 0; k < c->nodes; k++)
            if (i != k && c->node[i].core && node_runs(c, &c->node[i]))
                connection(c, &c->node[i], &c->node[k]);
}
