#include "broker/partitions/topic_memory.h"

#include "base/minmax.h"

enum {
    SIGNATURE_BYTES = 18, /* in a full table */
    WINDOW_STEPS = 32,    /* signatures that expire within one step are counted together */
};

/* The table's entries are too small to name a topic, so they are counted by their expiry. */
struct topic_signatures {
    struct topic_row *topic; /* NULL: it has been removed */
    struct holder *holder;   /* a reference */
    struct signature_step {
        int64_t until_ms, n;
    } * step; /* owned; the earliest first */
    size_t steps_n, steps_cap;
    LIST_ENTRY(topic_signatures) link;
};

void topic_memory_init(struct broker *b)
{
    struct partitions *all = &b->partitions;
    uint64_t ids = b->config.once_memory_bytes;
    all->once.budget.total = b->memory;
    all->once.budget.share =
        share_new(b->account, "once-memory", ids ? (int64_t)ids : BROKER_ONCE_MEMORY_BYTES);
    all->signatures =
        share_new(b->account, "replay-memory", (int64_t)b->config.replay_memory_bytes);
    share_set_quiet(all->once.budget.share); /* its own alarm names the largest topic */
    share_nest(all->once.budget.share, b->memory, 1);
    share_nest(all->signatures, b->memory, 1);
}

void topic_memory_free(struct broker *b)
{
    signatures_expire(b, INT64_MAX);
    share_free(b->partitions.signatures);
    share_free(b->partitions.once.budget.share);
}

/* ---- holders ---- */

static struct holder *find_holder(struct broker *b, const struct topic_row *t)
{
    struct slice team = view_topic_team(b->view, t->view);
    struct bytes name = {0};
    if (team.n)
        bytes_printf(&name, "team:%.*s/", SLICE_FMT(team));
    else
        bytes_add_str(&name, "topic:");
    bytes_add_slice(&name, view_topic_name(t->view));
    struct holder *h = account_holder(b->account, bytes_slice(&name));
    bytes_free(&name);
    return h;
}

struct holder *topic_memory_holder(struct broker *b, struct topic_row *t)
{
    if (!t->once.holder)
        t->once.holder = find_holder(b, t);
    return t->once.holder;
}

static void transfer(struct share *s, struct holder *from, struct holder *to, int64_t bytes)
{
    share_add(s, from, -bytes);
    share_add(s, to, bytes);
}

void topic_memory_follow(struct broker *b, struct topic_row *t)
{
    struct holder *from = t->once.holder;
    if (!from)
        return;
    struct holder *to = t->once.holder = find_holder(b, t);
    if (to != from)
        transfer(b->partitions.once.budget.share, from, to, t->once.bytes);
    struct topic_signatures *s = t->signatures;
    if (to != from && s) {
        for (size_t i = 0; i < s->steps_n; i++)
            transfer(b->partitions.signatures, from, to, s->step[i].n * SIGNATURE_BYTES);
        holder_unref(s->holder);
        s->holder = holder_ref(to);
    }
    holder_unref(from);
}

void topic_memory_forget(struct topic_row *t)
{
    if (t->signatures)
        t->signatures->topic = NULL;
    holder_unref(t->once.holder);
}

/* ---- signatures ---- */

void signatures_begin(struct broker *b, uint64_t seed)
{
    struct partitions *all = &b->partitions;
    signatures_expire(b, INT64_MAX);
    txn_replay_free(all->replay);
    all->replay = txn_replay_new((uint64_t)share_ceiling(share_limit(all->signatures)), seed);
}

struct share *signatures_refused(struct broker *b, struct topic_row *t, int64_t n)
{
    return share_refuses(b->partitions.signatures, topic_memory_holder(b, t), n * SIGNATURE_BYTES);
}

static struct signature_step *find_step(struct topic_signatures *s, int64_t until_ms)
{
    size_t i = s->steps_n;
    while (i > 0 && s->step[i - 1].until_ms > until_ms)
        i--;
    if (i > 0 && s->step[i - 1].until_ms == until_ms)
        return &s->step[i - 1];
    MEM_ROOM(s->step, s->steps_n, s->steps_cap, 4);
    memmove(s->step + i + 1, s->step + i, (s->steps_n++ - i) * sizeof *s->step);
    s->step[i] = (struct signature_step){.until_ms = until_ms};
    return &s->step[i];
}

void signatures_count(struct broker *b, struct topic_row *t, int64_t n, int64_t expires_ms,
                      int64_t window_ms)
{
    if (n == 0)
        return;
    if (!t->signatures) {
        t->signatures = MEM_NEW(struct topic_signatures);
        t->signatures->topic = t;
        t->signatures->holder = holder_ref(topic_memory_holder(b, t));
        LIST_INSERT_HEAD(&b->partitions.signed_topics, t->signatures, link);
    }
    int64_t step_ms = max_i64(window_ms / WINDOW_STEPS, 1000);
    struct signature_step *step = find_step(t->signatures, (expires_ms / step_ms + 1) * step_ms);
    n = max_i64(n, -step->n);
    step->n += n;
    share_add(b->partitions.signatures, t->signatures->holder, n * SIGNATURE_BYTES);
}

void signatures_expire(struct broker *b, int64_t now_ms)
{
    for (struct topic_signatures *s = LIST_FIRST(&b->partitions.signed_topics), *next; s;
         s = next) {
        next = LIST_NEXT(s, link);
        size_t gone = 0;
        for (; gone < s->steps_n && s->step[gone].until_ms <= now_ms; gone++)
            share_add(b->partitions.signatures, s->holder, -s->step[gone].n * SIGNATURE_BYTES);
        s->steps_n -= gone;
        memmove(s->step, s->step + gone, s->steps_n * sizeof *s->step);
        if (s->steps_n > 0)
            continue;
        if (s->topic)
            s->topic->signatures = NULL;
        LIST_REMOVE(s, link);
        holder_unref(s->holder);
        mem_free(s->step);
        mem_free(s);
    }
}
