#include "catalogue/partition.h"

#include "base/check.h"

/* --- sets ----------------------------------------------------------------------------------------
 */

bool node_set_has(const struct node_set *s, int32_t id)
{
    for (int32_t i = 0; i < s->n; i++)
        if (s->id[i] == id)
            return true;
    return false;
}

bool node_set_same(const struct node_set *a, const struct node_set *b)
{
    return a->n == b->n && memcmp(a->id, b->id, (size_t)a->n * sizeof a->id[0]) == 0;
}

void node_set_add(struct node_set *s, int32_t id)
{
    if (node_set_has(s, id))
        return;
    ASSERT(s->n < NODE_SET_MAX);
    s->id[s->n++] = id;
}

void node_set_drop(struct node_set *s, int32_t id)
{
    int32_t n = 0;
    for (int32_t i = 0; i < s->n; i++)
        if (s->id[i] != id)
            s->id[n++] = s->id[i];
    s->n = n;
}

void node_set_keep(struct node_set *s, const struct node_set *only)
{
    int32_t n = 0;
    for (int32_t i = 0; i < s->n; i++)
        if (node_set_has(only, s->id[i]))
            s->id[n++] = s->id[i];
    s->n = n;
}

bool node_set_of(struct node_set *s, const int32_t *id, int32_t n)
{
    if (n < 0 || n > NODE_SET_MAX)
        return false;
    s->n = n;
    if (n)
        memcpy(s->id, id, (size_t)n * sizeof *id);
    return true;
}

/* --- nodes ---------------------------------------------------------------------------------------
 */

void partition_members(struct members *m, const struct view *v)
{
    m->n = 0;
    for (size_t i = 0; i < v->nodes_n && m->n < CATALOGUE_NODES_MAX; i++) {
        const struct view_node *n = &v->node[i];
        bool there = !slice_eq_str(n->state, "joining") && !view_node_is_gone(n);
        m->m[m->n++] = (struct member){.id = n->id,
                                       .fenced = n->fenced,
                                       .draining = n->draining,
                                       .member = there,
                                       .broker_epoch = n->broker_epoch};
    }
}

struct member *members_find(const struct members *m, int32_t id)
{
    for (size_t i = 0; i < m->n; i++)
        if (m->m[i].id == id)
            return (struct member *)(uintptr_t)&m->m[i];
    return NULL;
}

bool members_serves(const struct members *m, int32_t id)
{
    const struct member *x = members_find(m, id);
    return x && x->member && !x->fenced;
}

/* --- the partition -------------------------------------------------------------------------------
 */

void partition_load(struct partition_state *s, const struct view_partition *p)
{
    s->leader = p->leader;
    s->leader_epoch = p->leader_epoch;
    s->partition_epoch = p->partition_epoch;
    s->last_leader = p->last_leader;
    s->adding = p->adding_n;
    bool fits = node_set_of(&s->replicas, p->replicas, p->replicas_n) &&
                node_set_of(&s->isr, p->isr, p->isr_n) && node_set_of(&s->elr, p->elr, p->elr_n) &&
                node_set_of(&s->target, p->target, p->target_n);
    ASSERT(fits);
}

bool partition_same(const struct partition_state *a, const struct partition_state *b)
{
    return a->leader == b->leader && a->last_leader == b->last_leader && a->adding == b->adding &&
           node_set_same(&a->replicas, &b->replicas) && node_set_same(&a->isr, &b->isr) &&
           node_set_same(&a->elr, &b->elr) && node_set_same(&a->target, &b->target);
}

/* More cannot be asked of a partition than it has replicas. */
static int32_t isr_wanted(const struct partition_state *s, int32_t min_insync)
{
    return min_insync < s->replicas.n ? min_insync : s->replicas.n;
}

void partition_set_isr(struct partition_state *s, const struct node_set *isr, int32_t min_insync)
{
    struct node_set eligible = s->elr, now = *isr;
    for (int32_t i = 0; i < s->isr.n; i++)
        node_set_add(&eligible, s->isr.id[i]);
    for (int32_t i = 0; i < now.n; i++)
        node_set_drop(&eligible, now.id[i]);
    node_set_keep(&eligible, &s->replicas);
    if (now.n >= isr_wanted(s, min_insync))
        eligible.n = 0;
    s->isr = now;
    s->elr = eligible;
}

void partition_leave(struct partition_state *s, int32_t node, int32_t min_insync)
{
    if (!node_set_has(&s->isr, node) || s->isr.n == 1)
        return;
    struct node_set isr = s->isr;
    node_set_drop(&isr, node);
    partition_set_isr(s, &isr, min_insync);
}

void partition_lose(struct partition_state *s, int32_t node, int32_t min_insync)
{
    if (node_set_has(&s->isr, node)) {
        struct node_set isr = s->isr;
        node_set_drop(&isr, node);
        partition_set_isr(s, &isr, min_insync);
    }
    node_set_drop(&s->elr, node);
}

static void set_leader(struct partition_state *s, int32_t leader)
{
    if (s->leader >= 0)
        s->last_leader = s->leader;
    s->leader = leader;
    if (leader >= 0)
        s->last_leader = leader;
}

/* The first replica of the set that serves, draining ones and then unfit ones last; -1: none. */
static int32_t first_of(const struct partition_state *s, const struct node_set *set,
                        const struct members *m, int32_t but)
{
    int32_t best = -1, least = 0;
    for (int32_t i = 0; i < s->replicas.n; i++) {
        int32_t id = s->replicas.id[i];
        if (id == but || !node_set_has(set, id) || !members_serves(m, id))
            continue;
        const struct member *x = members_find(m, id);
        int32_t faults = 2 * x->unfit + x->draining;
        if (best < 0 || faults < least) {
            best = id;
            least = faults;
        }
    }
    return best;
}

void partition_elect(struct partition_state *s, const struct members *m, int32_t min_insync)
{
    if (s->leader >= 0 && node_set_has(&s->isr, s->leader) && members_serves(m, s->leader))
        return;
    int32_t leader = first_of(s, &s->isr, m, -1);
    if (leader < 0 && (leader = first_of(s, &s->elr, m, -1)) >= 0) {
        struct node_set only = {.id = {leader}, .n = 1};
        partition_set_isr(s, &only, min_insync);
    }
    set_leader(s, leader);
}

bool partition_move_leader(struct partition_state *s, const struct members *m, int32_t node)
{
    int32_t leader = first_of(s, &s->isr, m, node);
    if (leader < 0 || members_find(m, leader)->unfit)
        return false;
    set_leader(s, leader);
    return true;
}

/* The first replica that serves, in cyclic order from `node`; -1: none. */
static int32_t first_from(const struct partition_state *s, const struct members *m, int32_t node)
{
    int32_t from = 0;
    while (from < s->replicas.n && s->replicas.id[from] != node)
        from++;
    for (int32_t i = 0; i < s->replicas.n; i++) {
        int32_t id = s->replicas.id[(from + i) % s->replicas.n];
        if (members_serves(m, id))
            return id;
    }
    return -1;
}

bool partition_elect_unclean(struct partition_state *s, const struct members *m)
{
    /* If the ISR is empty, the replica before last_leader may have lost its directory. */
    int32_t leader = s->isr.n == 0 ? first_from(s, m, s->last_leader) : s->last_leader;
    if (!node_set_has(&s->replicas, leader) || !members_serves(m, leader))
        leader = first_of(s, &s->replicas, m, -1);
    if (leader < 0)
        return false;
    /* What the others have is no measure any more: they follow this one. */
    s->isr = (struct node_set){.id = {leader}, .n = 1};
    s->elr.n = 0;
    set_leader(s, leader);
    return true;
}

void partition_yield(struct partition_state *s, int32_t node, int32_t min_insync)
{
    if (!node_set_has(&s->replicas, node)) {
        int32_t at = s->replicas.n - s->adding;
        if (s->target.n == 0)
            s->target = s->replicas;
        node_set_add(&s->replicas, node);
        memmove(&s->replicas.id[at + 1], &s->replicas.id[at], (size_t)s->adding * sizeof node);
        s->replicas.id[at] = node;
    }
    partition_set_isr(s, &(struct node_set){.id = {node}, .n = 1}, min_insync);
    s->leader = -1;
    s->last_leader = node;
}

/* Other replicas; who is not among them leaves every list. */
static bool set_replicas(struct partition_state *s, const struct node_set *replicas)
{
    struct node_set isr = s->isr;
    node_set_keep(&isr, replicas);
    if (isr.n == 0 && s->isr.n > 0)
        return false;
    s->replicas = *replicas;
    s->isr = isr;
    node_set_keep(&s->elr, replicas);
    if (s->leader >= 0 && !node_set_has(replicas, s->leader))
        set_leader(s, -1);
    return true;
}

bool partition_can_hold(const struct partition_state *s, const struct node_set *target)
{
    struct node_set kept = s->replicas;
    kept.n -= s->adding;
    int32_t total = kept.n;
    for (int32_t i = 0; i < target->n; i++)
        total += !node_set_has(&kept, target->id[i]);
    return total <= NODE_SET_MAX;
}

bool partition_reassign(struct partition_state *s, const struct node_set *target)
{
    if (!partition_can_hold(s, target))
        return false;
    struct node_set replicas = s->replicas;
    replicas.n -= s->adding;
    int32_t before = replicas.n;
    for (int32_t i = 0; i < target->n; i++)
        node_set_add(&replicas, target->id[i]);
    if (!set_replicas(s, &replicas))
        return false;
    s->adding = replicas.n - before;
    s->target = *target;
    return true;
}

bool partition_cancel(struct partition_state *s)
{
    struct node_set replicas = s->replicas;
    replicas.n -= s->adding;
    if (!set_replicas(s, &replicas))
        return false;
    s->adding = 0;
    s->target.n = 0;
    return true;
}

void partition_complete(struct partition_state *s, int32_t min_insync)
{
    if (s->target.n == 0)
        return;
    for (int32_t i = s->replicas.n - s->adding; i < s->replicas.n; i++)
        if (!node_set_has(&s->isr, s->replicas.id[i]))
            return;
    struct node_set isr = s->isr;
    node_set_keep(&isr, &s->target);
    int32_t wanted = min_insync < s->target.n ? min_insync : s->target.n;
    if (isr.n == 0 || isr.n < wanted)
        return;
    struct node_set target = s->target;
    bool kept = set_replicas(s, &target);
    ASSERT(kept);
    s->elr.n = 0;
    s->adding = 0;
    s->target.n = 0;
}

/* Sets have one form, so that the same ones are the same rows. */
static void order(struct node_set *s, const struct node_set *replicas)
{
    struct node_set by = *replicas;
    node_set_keep(&by, s);
    ASSERT(by.n == s->n);
    *s = by;
}

bool partition_settle(struct partition_state *s, const struct partition_state *old)
{
    order(&s->isr, &s->replicas);
    order(&s->elr, &s->replicas);
    bool raised = s->leader_epoch > old->leader_epoch;
    if (!raised && partition_same(s, old))
        return false;
    if (!raised && s->leader != old->leader)
        s->leader_epoch++;
    s->partition_epoch += raised ? s->leader_epoch - old->leader_epoch : 1;
    return true;
}
