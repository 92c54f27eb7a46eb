#include "sim.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/random.h"
#include "queue/queue.h"
#include "queue/store.h"

enum { RECORDS = 240, LEADERS = 2, WORKERS = 4, DELIVERIES_MAX = 1024, CALLS_MAX = 256 };
enum { LOCK_MS = 400, FAULTY_STEPS = 4000, CALM_STEPS = 200000, TICKETS_MAX = 4 * RECORDS };

/* What the workers and the dead-letter topic have seen of one record. */
struct record {
    int64_t offset;
    uint64_t key;
    uint64_t held_token; /* of the leader that last delivered it */
    int64_t held_until_ms;
    int64_t not_before_ms; /* by a confirmed release */
    int failures;          /* confirmed releases */
    int chances;           /* deliveries that were not given back */
    bool accepted, accept_confirmed, rejected, reject_confirmed, dead;
    bool overtaken; /* a later record with its key has been acquired */
};

struct leader {
    struct queue *queue; /* NULL: it is opening */
    uint64_t token;      /* 0: there is no such leader */
    int64_t clock_ms;    /* how far its monotonic clock is ahead */
    struct bytes payload;
    uint64_t call; /* whose response it waits for */
    int64_t again_ms;
    struct queue_letters letters; /* that it is posting */
    uint64_t letters_change;
};

/* Records that a worker holds or, once it has a verdict, has acknowledged. */
struct delivery {
    struct queue_acquired range;
    uint64_t token, holder, change;
    bool answered;
    enum queue_verdict verdict;
    int64_t due_ms;
};

struct call {
    uint64_t id;
    bool opens, served, fenced;
    size_t needs; /* once served: the length of the log that must be committed */
    struct bytes bytes;
};

struct entry {
    struct bytes key, value;
};

struct sim {
    uint64_t rng, next_id;
    int64_t now_ms;
    bool calm;
    const char *violated;
    struct sim_totals *totals;
    struct queue_policy policy;
    size_t save_bytes;
    struct record record[RECORDS];
    int64_t end;                   /* of the log; it grows */
    struct leader leader[LEADERS]; /* the first is the current one */
    struct queue_counters counters;
    struct delivery delivery[DELIVERIES_MAX];
    size_t deliveries_n;
    struct call call[CALLS_MAX];
    size_t calls_n;
    struct queue_store *store;
    struct entry *log;
    size_t log_n, log_cap, committed;
    int32_t sequence[TICKETS_MAX];
    size_t tickets_n;
    uint64_t holder; /* of the running take */
};

static const struct queue_name name = {{(const uint8_t *)"g", 1}, {(const uint8_t *)"t", 1}, 0};

static size_t below(struct sim *s, size_t n)
{
    return (size_t)random_below(&s->rng, n);
}

static void require(struct sim *s, bool holds, const char *violation)
{
    if (!holds && !s->violated)
        s->violated = violation;
}

static struct record *record_from(struct sim *s, int64_t offset)
{
    struct record *r = s->record;
    while (r < s->record + RECORDS && r->offset < offset)
        r++;
    return r;
}

#define EACH_RECORD(s, r, range)                                                                   \
    for (struct record * (r) = record_from(s, (range).first);                                      \
         (r) < (s)->record + RECORDS && (r)->offset <= (range).last; (r)++)

static struct queue_time time_of(const struct sim *s, const struct leader *l)
{
    return (struct queue_time){s->now_ms + l->clock_ms, s->now_ms};
}

/* ---- the coordinator ---- */

static void log_put(void *arg, struct slice key, struct slice value)
{
    struct sim *s = arg;
    MEM_ROOM(s->log, s->log_n, s->log_cap, 64);
    struct entry *e = &s->log[s->log_n++];
    *e = (struct entry){0};
    bytes_add_slice(&e->key, key);
    bytes_add_slice(&e->value, value);
}

static void log_cut(struct sim *s, size_t n)
{
    while (s->log_n > n) {
        bytes_free(&s->log[--s->log_n].key);
        bytes_free(&s->log[s->log_n].value);
    }
}

static void call_drop(struct sim *s, size_t i)
{
    bytes_free(&s->call[i].bytes);
    s->call[i] = s->call[--s->calls_n];
}

/* The next coordinator has any prefix of the log that includes what was committed. */
static void coordinator_change(struct sim *s)
{
    log_cut(s, s->committed + below(s, s->log_n - s->committed + 1));
    for (size_t i = s->calls_n; i-- > 0;)
        if (s->call[i].served && s->call[i].needs > s->committed)
            call_drop(s, i);
    s->committed = s->log_n;
    queue_store_free(s->store);
    s->store = queue_store_new(log_put, s);
    for (size_t i = 0; i < s->log_n; i++) {
        const struct entry *e = &s->log[i];
        bool good = queue_store_load(s->store, bytes_slice(&e->key),
                                     e->value.n ? bytes_slice(&e->value) : SLICE_NULL);
        ASSERT(good);
    }
    queue_store_sweep(s->store, NULL, NULL);
}

static void call_serve(struct sim *s, struct call *c)
{
    struct queue_state state;
    struct bytes response = {0};
    bool good = queue_state_get(bytes_slice(&c->bytes), &state);
    ASSERT(good);
    if (c->opens) /* as the broker does, it knows a deposed leader from its view */
        c->fenced = state.head.token != s->leader[0].token;
    if (c->opens && !c->fenced)
        queue_store_open(s->store, &state, &response);
    else if (!c->opens)
        c->fenced = !queue_store_save(s->store, &state);
    bytes_free(&c->bytes);
    c->bytes = response;
    c->served = true;
    c->needs = s->log_n;
}

/* ---- leaders ---- */

static void leader_end(struct leader *l)
{
    queue_free(l->queue);
    bytes_free(&l->payload);
    memset(l, 0, sizeof *l);
}

/* If the old leader has not crashed, it goes on saving and posting, but its lease is over. */
static void leader_change(struct sim *s, bool crashes)
{
    struct leader *l = &s->leader[0];
    leader_end(crashes ? l : &s->leader[1]);
    if (!crashes)
        s->leader[1] = *l;
    memset(l, 0, sizeof *l);
    l->token = ++s->next_id;
    l->clock_ms = (int64_t)below(s, 1000000);
    queue_name_put(&l->payload, &name);
    queue_head_put(&l->payload, &(struct queue_head){.token = l->token});
}

static void delivery_confirm(struct sim *s, const struct delivery *delivery)
{
    EACH_RECORD(s, r, delivery->range)
    {
        r->accept_confirmed |= delivery->verdict == QUEUE_ACCEPT;
        r->reject_confirmed |= delivery->verdict == QUEUE_REJECT;
        if (delivery->verdict != QUEUE_RELEASE)
            continue;
        r->failures++;
        r->not_before_ms = delivery->due_ms;
    }
}

static void leader_confirm(struct sim *s, const struct leader *l)
{
    for (size_t i = s->deliveries_n; i-- > 0;) {
        const struct delivery *delivery = &s->delivery[i];
        if (!delivery->answered || delivery->token != l->token ||
            delivery->change > queue_saved(l->queue))
            continue;
        delivery_confirm(s, delivery);
        s->delivery[i] = s->delivery[--s->deliveries_n];
    }
}

static void leader_hear(struct sim *s, struct leader *l, const struct call *c)
{
    struct queue_state state;
    if (c->fenced) {
        s->totals->fenced++;
        if (l == s->leader)
            leader_change(s, true);
        else
            leader_end(l);
        return;
    }
    if (l->queue) {
        queue_save_done(l->queue, time_of(s, l).now_ms);
    } else if (queue_state_get(bytes_slice(&c->bytes), &state)) {
        l->queue = queue_open(&state, s->end, time_of(s, l), &s->counters);
        s->totals->opened++;
    }
    bytes_clear(&l->payload);
    l->call = 0;
    l->again_ms = 0;
    leader_confirm(s, l);
}

static void leader_call(struct sim *s, struct leader *l)
{
    if (l->payload.n == 0 &&
        (queue_changes(l->queue) > queue_saved(l->queue) || below(s, 8) == 0)) {
        queue_save_begin(l->queue, &name, time_of(s, l), s->save_bytes, &l->payload);
        s->totals->split_saves += queue_head(l->queue)->front < queue_front(l->queue);
    }
    if (l->payload.n == 0 || s->now_ms < l->again_ms || s->calls_n == CALLS_MAX)
        return;
    struct call *c = &s->call[s->calls_n++];
    l->call = ++s->next_id;
    l->again_ms = s->now_ms + 60;
    *c = (struct call){.id = l->call, .opens = !l->queue};
    bytes_add_slice(&c->bytes, bytes_slice(&l->payload));
}

static void letters_store(struct sim *s, const struct queue_letters *letters)
{
    for (size_t i = 0; i < s->tickets_n; i++)
        if (s->sequence[i] == letters->sequence)
            return;
    if (s->tickets_n < TICKETS_MAX)
        s->sequence[s->tickets_n++] = letters->sequence;
    for (size_t i = 0; i < letters->n; i++) {
        struct record *r = record_from(s, letters->letter[i].offset);
        require(s, !r->dead, "a record became a dead letter twice");
        require(s, !r->accept_confirmed, "an accepted record became a dead letter");
        require(s, r->rejected || r->chances >= s->policy.attempts,
                "a record was given up before its last attempt");
        r->dead = true;
    }
}

static void leader_write_letters(struct sim *s, struct leader *l)
{
    struct queue_letters *letters = &l->letters;
    bool begins = letters->n == 0;
    if (begins && !queue_letters(l->queue, letters))
        return;
    if (begins && !letters->sequence)
        letters->n = 1 + below(s, letters->n);
    int64_t first = letters->letter[0].offset, last = letters->letter[letters->n - 1].offset;
    if (!letters->sequence) {
        letters->sequence = (int32_t)++s->next_id;
        queue_letters_set_sequence(l->queue, first, last, letters->sequence);
    }
    if (begins)
        l->letters_change = queue_changes(l->queue);
    if (queue_saved(l->queue) < l->letters_change)
        return;
    letters_store(s, letters);
    if (!s->calm && below(s, 3) == 0)
        return; /* the response is lost */
    queue_letters_stored(l->queue, first, last);
    letters->n = 0;
}

static void leader_step(struct sim *s, struct leader *l)
{
    if (!l->token)
        return;
    if (l->queue) {
        queue_tick(l->queue, &s->policy, time_of(s, l).now_ms, NULL, NULL);
        leader_confirm(s, l);
        leader_write_letters(s, l);
        queue_check_invariants(l->queue);
    }
    leader_call(s, l);
}

/* Calls overtake each other, because any of them may be the next to move. */
static void network_step(struct sim *s)
{
    if (s->calls_n == 0)
        return;
    size_t i = below(s, s->calls_n);
    struct call *c = &s->call[i];
    size_t fault = s->calm ? 99 : below(s, 30);
    if (fault == 0) {
        call_drop(s, i);
    } else if (fault == 1 && !c->served && s->calls_n < CALLS_MAX) {
        struct call *copy = &s->call[s->calls_n++];
        *copy = (struct call){.opens = c->opens};
        bytes_add_slice(&copy->bytes, bytes_slice(&c->bytes));
    } else if (!c->served) {
        call_serve(s, c);
    } else if (c->needs <= s->committed) {
        for (struct leader *l = s->leader; l < s->leader + LEADERS; l++)
            if (c->id && l->call == c->id)
                leader_hear(s, l, c);
        call_drop(s, i);
    }
}

/* ---- workers ---- */

static void record_acquired(struct sim *s, struct record *r, int deliveries)
{
    uint64_t token = s->leader[0].token;
    require(s, r->held_token != token || r->held_until_ms <= s->now_ms, "a record is held by two");
    require(s, !r->accept_confirmed, "an accepted record came again");
    require(s, !r->reject_confirmed && !r->dead, "a record that was given up came again");
    require(s, s->now_ms >= r->not_before_ms, "a record came before its delay was over");
    require(s, deliveries > r->failures, "a failed attempt was not counted");
    require(s, deliveries <= s->policy.attempts, "a record had too many attempts");
    require(s, !r->overtaken, "a record came after a later one with its key");
    for (struct record *earlier = s->record; r->key && earlier < r; earlier++) {
        if (earlier->key != r->key)
            continue;
        require(s, earlier->accepted || earlier->dead, "a record overtook one with its key");
        earlier->overtaken = true;
    }
    r->held_token = token;
    r->held_until_ms = s->now_ms + LOCK_MS;
    r->chances++;
}

static void delivery_add(void *arg, struct queue_acquired range)
{
    struct sim *s = arg;
    int64_t n = 0;
    EACH_RECORD(s, r, range)
    {
        record_acquired(s, r, range.deliveries);
        n++;
    }
    require(s, n == range.last - range.first + 1, "an offset without a record was acquired");
    if (s->deliveries_n < DELIVERIES_MAX)
        s->delivery[s->deliveries_n++] =
            (struct delivery){.range = range, .token = s->leader[0].token, .holder = s->holder};
}

/* Reports a gap, a record with a key, or a few records without one. */
static int64_t log_read(struct sim *s, struct queue *q, int64_t offset)
{
    const struct record *r = record_from(s, offset), *last = r;
    if (r->offset > offset) {
        (void)queue_skip(q, offset, r->offset - 1);
        return offset;
    }
    while (!r->key && last + 1 < s->record + RECORDS && !last[1].key &&
           last[1].offset == last->offset + 1 && last[1].offset < s->end && below(s, 6))
        last++;
    queue_admit(q, offset, last->offset, r->key);
    return last->offset;
}

static void worker_take(struct sim *s)
{
    const struct leader *l = &s->leader[0];
    if (!l->queue)
        return;
    s->holder = 1 + below(s, WORKERS);
    struct queue_request request = {.holder = s->holder,
                                    .until_ms = time_of(s, l).now_ms + LOCK_MS,
                                    .remaining = 1 + (int64_t)below(s, 8),
                                    .acquired = delivery_add,
                                    .arg = s};
    for (int64_t offset; request.remaining > 0 && (offset = queue_next(l->queue)) < s->end;) {
        int64_t last = offset == queue_front(l->queue) ? log_read(s, l->queue, offset) : offset + 9;
        queue_acquire(l->queue, &s->policy, &request, offset, last);
    }
}

static enum queue_verdict verdict_choose(struct sim *s)
{
    static const enum queue_verdict verdict[] = {
        QUEUE_ACCEPT,  QUEUE_ACCEPT,  QUEUE_ACCEPT, QUEUE_ACCEPT, QUEUE_RELEASE, QUEUE_RELEASE,
        QUEUE_RELEASE, QUEUE_RELEASE, QUEUE_RETURN, QUEUE_RETURN, QUEUE_RENEW,   QUEUE_REJECT};
    return verdict[below(s, sizeof verdict / sizeof *verdict)];
}

static void delivery_acknowledge(struct sim *s, struct leader *l, struct delivery *delivery)
{
    const struct queue_policy *policy = &s->policy;
    struct queue_outcome answer = {
        delivery->range.first, delivery->range.last, verdict_choose(s), 0, false, false};
    answer.delay_ms = answer.verdict == QUEUE_RENEW ? LOCK_MS : 0;
    (void)queue_apply_ack(l->queue, policy, delivery->holder, &answer, time_of(s, l).now_ms);
    EACH_RECORD(s, r, delivery->range)
    {
        if (r->held_token == l->token)
            r->held_until_ms = s->now_ms + answer.delay_ms;
        r->accepted |= answer.verdict == QUEUE_ACCEPT;
        r->rejected |= answer.verdict == QUEUE_REJECT;
        r->chances -= answer.verdict == QUEUE_RETURN;
    }
    delivery->answered = answer.verdict != QUEUE_RENEW;
    delivery->verdict = answer.verdict;
    delivery->change = queue_changes(l->queue);
    delivery->due_ms = s->now_ms + (policy->delays_n ? policy->delay_ms[0] : 0);
}

static void worker_answer(struct sim *s)
{
    if (s->deliveries_n == 0)
        return;
    struct delivery *delivery = &s->delivery[below(s, s->deliveries_n)];
    struct leader *l = &s->leader[s->leader[0].token != delivery->token];
    bool is_gone = l->token != delivery->token;
    if (delivery->answered && !is_gone)
        return;
    if (!is_gone && delivery->range.first < delivery->range.last &&
        s->deliveries_n < DELIVERIES_MAX && below(s, 2)) {
        s->delivery[s->deliveries_n] = *delivery;
        s->delivery[s->deliveries_n++].range.first++;
        delivery->range.last = delivery->range.first;
    }
    if (!is_gone && below(s, 12) &&
        queue_holds(l->queue, delivery->holder, delivery->range.first, delivery->range.last))
        delivery_acknowledge(s, l, delivery);
    else
        *delivery = s->delivery[--s->deliveries_n]; /* or the worker has crashed */
}

/* ---- a history ---- */

static void sim_step(struct sim *s)
{
    size_t what = below(s, 1000);
    if (what < 100) {
        worker_take(s);
    } else if (what < 300) {
        worker_answer(s);
    } else if (what < 500) {
        leader_step(s, &s->leader[below(s, 3) == 0]);
    } else if (what < 750) {
        network_step(s);
    } else if (what < 830) {
        s->committed = s->log_n;
    } else if (what < 960) {
        s->now_ms += (int64_t)below(s, 12);
    } else if (what < 985) {
        const struct record *next = record_from(s, s->end) + below(s, 4);
        s->end = (next < s->record + RECORDS ? next : &s->record[RECORDS - 1])->offset + 1;
    } else if (!s->calm && what < 992) {
        leader_change(s, below(s, 2));
    } else if (!s->calm) {
        coordinator_change(s);
    }
}

static void sim_begin(struct sim *s)
{
    size_t keys = below(s, 2) ? 3 + below(s, 30) : 0;
    int64_t offset = 0;
    s->now_ms = 1000000;
    s->policy = (struct queue_policy){.attempts = 2 + (int32_t)below(s, 3),
                                      .delays_n = (int32_t)below(s, 3),
                                      .delay_ms = {150, 300},
                                      .dead_letters = true};
    s->save_bytes = below(s, 3) ? SIZE_MAX : 1;
    for (struct record *r = s->record; r < s->record + RECORDS; r++) {
        offset += below(s, 8) ? 0 : (int64_t)below(s, 2 * (size_t)QUEUE_PAGE_OFFSETS);
        r->offset = offset++;
        r->key = keys ? below(s, keys) : 0;
    }
    coordinator_change(s);
    leader_change(s, true);
}

static bool sim_is_over(const struct sim *s)
{
    const struct queue_head *head = queue_store_head(s->store, &name);
    return head && head->start > s->record[RECORDS - 1].offset && s->committed == s->log_n;
}

const char *sim_play(uint64_t seed, struct sim_totals *totals)
{
    struct sim *s = MEM_NEW(struct sim);
    s->rng = random_mix(seed);
    s->totals = totals;
    sim_begin(s);
    for (int i = 0; i < CALM_STEPS && !s->violated && !(s->calm && sim_is_over(s)); i++) {
        s->calm = i >= FAULTY_STEPS;
        sim_step(s);
    }
    require(s, sim_is_over(s), "the queue did not come to an end");
    for (const struct record *r = s->record; r < s->record + RECORDS; r++) {
        require(s, r->accepted || r->dead, "a record was neither accepted nor a dead letter");
        require(s, r->dead || !r->reject_confirmed, "a rejected record is no dead letter");
        totals->accepted += !r->dead;
        totals->dead_letters += r->dead;
    }
    const char *violated = s->violated;
    for (struct leader *l = s->leader; l < s->leader + LEADERS; l++)
        leader_end(l);
    while (s->calls_n > 0)
        call_drop(s, 0);
    log_cut(s, 0);
    mem_free(s->log);
    queue_store_free(s->store);
    mem_free(s);
    return violated;
}
