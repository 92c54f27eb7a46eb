#include "replies/join.h"

#include "base/check.h"
#include "base/compare.h"
#include "base/mem.h"
#include "base/minmax.h"

#include <stdlib.h>

enum { FOUND_COPIES_MAX = 1 << 16 }; /* before the surplus is dropped */

const int64_t reply_time_bound_ms[REPLY_TIME_BUCKETS - 1] = {
    1000, 2500, 5000, 15000, 60000, 300000, 900000, 3600000, 14400000, 86400000, 604800000};

struct join_tally {
    int64_t time_ms;
    int64_t count[2]; /* by is_doubtful */
};

void join_init(struct join *j, const struct scratch_io *io, const struct gateway *g)
{
    struct entry_table table = {.io = io, .gateway = g};
    *j = (struct join){
        .transactions = {.io = io, .gateway = g}, .open = table, .replies = table, .copies = table};
    j->replies.keeps_only_newest = true;
}

void join_free(struct join *j)
{
    id_entries_free(&j->new_requests);
    id_entries_free(&j->new_replies);
    id_entries_free(&j->new_copies);
    entry_table_free(&j->open);
    entry_table_free(&j->replies);
    entry_table_free(&j->copies);
    mem_free(j->tally);
}

/* ---- Counting ---- */

static void tally(struct join *j, const struct id_entry *e, int delta)
{
    size_t low = 0, high = j->tallies_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (j->tally[middle].time_ms < e->time_ms)
            low = middle + 1;
        else
            high = middle;
    }
    if (low == j->tallies_n || j->tally[low].time_ms != e->time_ms) {
        MEM_ROOM(j->tally, j->tallies_n, j->tallies_cap, 16);
        memmove(&j->tally[low + 1], &j->tally[low], (j->tallies_n++ - low) * sizeof *j->tally);
        j->tally[low] = (struct join_tally){.time_ms = e->time_ms};
    }
    j->tally[low].count[e->is_doubtful] += delta;
    ASSERT(j->tally[low].count[e->is_doubtful] >= 0);
}

static void drop_empty_tallies(struct join *j)
{
    size_t n = 0;
    for (size_t i = 0; i < j->tallies_n; i++)
        if (j->tally[i].count[false] + j->tally[i].count[true] > 0)
            j->tally[n++] = j->tally[i];
    j->tallies_n = n;
}

struct join_counts join_count(const struct join *j, int64_t until_ms)
{
    struct join_counts c = {0};
    for (size_t i = 0; i < j->tallies_n; i++) {
        const struct join_tally *t = &j->tally[i];
        if (t->time_ms > until_ms) {
            c.pending += t->count[false] + t->count[true];
        } else {
            c.overdue += t->count[false];
            c.unknown += t->count[true];
        }
    }
    return c;
}

int64_t join_oldest_ms(const struct join *j)
{
    return j->tallies_n > 0 ? j->tally[0].time_ms : INT64_MAX;
}

/* ---- Matching ---- */

static void close_request(struct join *j, struct id_entry *request, const struct id_entry *reply)
{
    int64_t taken_ms = max_i64(reply->time_ms - request->time_ms, 0);
    size_t bucket = 0;
    while (bucket < REPLY_TIME_BUCKETS - 1 && taken_ms > reply_time_bound_ms[bucket])
        bucket++;
    if (!request->was_measured) {
        j->times.count[bucket]++;
        j->times.sum_ms += taken_ms;
    }
    request->time_ms = 0;
}

static bool close_open_request(void *arg, struct id_entry *request, struct id_entry *reply)
{
    struct join *j = arg;
    if (!join_is_in_reach(j, request, reply->time_ms))
        return false;
    tally(j, request, -1);
    close_request(j, request, reply);
    return true;
}

static bool close_new_requests(void *arg, struct id_entry *reply, struct id_entry *request)
{
    struct join *j = arg;
    const struct id_entry *end = j->new_requests.item + j->new_requests.n;
    for (; request < end && request->hash == reply->hash; request++)
        if (request->time_ms != 0 && join_is_in_reach(j, request, reply->time_ms))
            close_request(j, request, reply);
    return false;
}

/* The newest reply with an ID answers all that the others do. */
static void keep_newest(struct id_entries *sorted)
{
    size_t n = 0;
    for (size_t i = 0; i < sorted->n; i++) {
        if (n == 0 || sorted->item[n - 1].hash != sorted->item[i].hash)
            sorted->item[n++] = sorted->item[i];
        else if (sorted->item[i].time_ms > sorted->item[n - 1].time_ms)
            sorted->item[n - 1] = sorted->item[i];
    }
    sorted->n = n;
}

static void drop_answered(struct id_entries *requests)
{
    size_t n = 0;
    for (size_t i = 0; i < requests->n; i++)
        if (requests->item[i].time_ms != 0)
            requests->item[n++] = requests->item[i];
    requests->n = n;
}

/* Most requests are answered within one batch, and then need no file. */
static void match_new_entries(struct join *j)
{
    size_t at = 0;
    for (size_t i = 0; i < j->new_replies.n; i++) {
        struct id_entry *reply = &j->new_replies.item[i];
        while (at < j->new_requests.n && j->new_requests.item[at].hash < reply->hash)
            at++;
        if (at < j->new_requests.n)
            close_new_requests(j, reply, &j->new_requests.item[at]);
    }
    drop_answered(&j->new_requests);
}

void join_note_loss(struct join *j, int64_t time_ms, bool was_seen)
{
    j->unread_ms = max_i64(j->unread_ms, time_ms);
    if (!was_seen)
        j->unseen_ms = max_i64(j->unseen_ms, time_ms);
    j->has_new_loss = true;
}

void join_note_undecoded(struct join *j, const struct id_entry *reply)
{
    int64_t from_ms = reply->time_ms - reply->slack_ms;
    if (j->undecoded_until_ms == 0 || from_ms < j->undecoded_from_ms)
        j->undecoded_from_ms = from_ms;
    j->undecoded_until_ms = max_i64(j->undecoded_until_ms, reply->time_ms);
    j->has_new_loss = true;
}

static bool may_have_lost_reply(const struct join *j, const struct id_entry *request)
{
    if (j->undecoded_until_ms > 0 && join_is_in_reach(j, request, j->undecoded_until_ms) &&
        j->undecoded_from_ms - j->within_ms <= request->time_ms)
        return true;
    int64_t lost_ms = request->was_held ? j->unseen_ms : j->unread_ms;
    return lost_ms > 0 && join_is_in_reach(j, request, lost_ms);
}

static bool doubt_open_request(void *arg, struct id_entry *request, struct id_entry *key)
{
    struct join *j = arg;
    (void)key;
    if (request->is_doubtful || !may_have_lost_reply(j, request))
        return false;
    tally(j, request, -1);
    request->is_doubtful = true;
    tally(j, request, +1);
    return true;
}

static int open_new_requests(struct join *j, struct err *err)
{
    drop_answered(&j->new_requests);
    for (size_t i = 0; i < j->new_requests.n; i++) {
        struct id_entry *request = &j->new_requests.item[i];
        request->is_doubtful |= may_have_lost_reply(j, request);
        tally(j, request, +1);
    }
    return entry_table_add(&j->open, &j->new_requests, err);
}

static int match(struct join *j, int64_t expired_ms, struct err *err)
{
    const struct id_visitor doubt = {.visit = doubt_open_request, .arg = j},
                            close_open = {.visit = close_open_request, .arg = j},
                            close_new = {.visit = close_new_requests, .arg = j};
    for (size_t i = 0; j->is_gone && i < j->new_requests.n; i++)
        if (j->is_gone(j->is_gone_arg, &j->new_requests.item[i]))
            j->new_requests.item[i].time_ms = 0;
    id_entries_sort(&j->new_requests);
    id_entries_sort(&j->new_replies);
    id_entries_sort(&j->new_copies);
    keep_newest(&j->new_replies);
    match_new_entries(j);
    int rc = entry_table_visit(&j->open, &j->new_replies, &close_open, err);
    if (!rc && j->has_new_loss)
        rc = entry_table_visit(&j->open, NULL, &doubt, err);
    rc = rc ? rc : entry_table_visit(&j->replies, &j->new_requests, &close_new, err);
    rc = rc ? rc : open_new_requests(j, err);
    j->replies.expired_ms = expired_ms;
    if (j->undecoded_until_ms < expired_ms)
        j->undecoded_from_ms = j->undecoded_until_ms = 0;
    rc = rc ? rc : entry_table_add(&j->replies, &j->new_replies, err);
    rc = rc ? rc : entry_table_add(&j->copies, &j->new_copies, err);
    j->has_new_loss = false;
    drop_empty_tallies(j);
    return rc;
}

static void take_new_entries(struct join *j, int64_t expired_ms)
{
    j->rc = j->rc ? j->rc : match(j, expired_ms, &j->err);
    id_entries_free(&j->new_requests);
    id_entries_free(&j->new_replies);
    id_entries_free(&j->new_copies);
}

int join_match(struct join *j, int64_t requests_from_ms, struct err *err)
{
    take_new_entries(j, requests_from_ms - j->within_ms);
    if (j->rc)
        *err = j->err;
    return j->rc;
}

void join_settle(struct join *j, struct id_list *transaction)
{
    if (transaction && j->rc)
        transaction->newest.n = transaction->counted_n;
    else if (transaction)
        j->rc = id_list_settle(transaction, &j->err);
    /* Older requests may still follow, so no further reply expires. */
    if (join_count_new(j) >= JOIN_NEW_ENTRIES_MAX)
        take_new_entries(j, j->replies.expired_ms);
}

void join_commit(struct join *j, struct id_list *transaction, struct id_entries *to,
                 int64_t time_ms)
{
    while (!j->rc && !id_list_is_empty(transaction)) {
        size_t first = to->n;
        j->rc = id_list_take(transaction, to, &j->err);
        for (size_t i = first; time_ms != 0 && i < to->n; i++)
            to->item[i].time_ms = time_ms;
        join_settle(j, NULL);
    }
}

/* ---- Removing ---- */

struct removal {
    struct join *counted_in; /* NULL: the entries are not tallied */
    join_test *test;
    void *arg;
};

static bool remove_entry(void *arg, struct id_entry *e, struct id_entry *key)
{
    const struct removal *r = arg;
    (void)key;
    if (!r->test(r->arg, e))
        return false;
    if (r->counted_in)
        tally(r->counted_in, e, -1);
    e->time_ms = 0;
    return true;
}

int join_remove_requests(struct join *j, join_test *test, void *arg, struct err *err)
{
    struct removal r = {j, test, arg};
    return entry_table_visit(&j->open, NULL, &(struct id_visitor){.visit = remove_entry, .arg = &r},
                             err);
}

int join_remove_copies(struct join *j, join_test *test, void *arg, struct err *err)
{
    struct removal r = {NULL, test, arg};
    return entry_table_visit(&j->copies, NULL,
                             &(struct id_visitor){.visit = remove_entry, .arg = &r}, err);
}

/* ---- Selecting ---- */

int join_compare_age(const void *left, const void *right)
{
    const struct id_entry *a = left, *b = right;
    if (a->time_ms != b->time_ms)
        return a->time_ms < b->time_ms ? -1 : 1;
    if (a->partition != b->partition)
        return a->partition - b->partition;
    return a->offset != b->offset ? COMPARE_AS(int64_t, &a->offset, &b->offset) : a->tag - b->tag;
}

struct selecting {
    const struct join_selection *selection;
    struct id_entries *found;
    struct id_entry bound; /* no later entry can be among the oldest */
};

static void keep_oldest(struct selecting *s)
{
    struct id_entries *found = s->found;
    if (found->n > 1)
        qsort(found->item, found->n, sizeof *found->item, join_compare_age);
    if (found->n >= s->selection->limit) {
        found->n = s->selection->limit;
        s->bound = found->item[found->n - 1];
    }
}

static bool may_have_oldest(void *arg, int64_t first_ms, int64_t last_ms)
{
    const struct selecting *s = arg;
    return first_ms <= s->bound.time_ms && last_ms >= s->selection->after.time_ms;
}

static bool select_entry(void *arg, struct id_entry *e, struct id_entry *key)
{
    struct selecting *s = arg;
    const struct join_selection *wanted = s->selection;
    (void)key;
    if (join_compare_age(e, &s->bound) < 0 && join_compare_age(e, &wanted->after) > 0 &&
        (!wanted->test || wanted->test(wanted->arg, e)))
        id_entries_add(s->found, *e);
    if (s->found->n == 2 * wanted->limit)
        keep_oldest(s);
    return false;
}

int join_select(struct join *j, const struct join_selection *selection, struct id_entries *out,
                struct err *err)
{
    ASSERT(selection->limit > 0 && out->n == 0);
    struct selecting s = {
        selection, out, {.time_ms = selection->until_ms, .partition = UINT16_MAX}};
    int rc = entry_table_visit(&j->open, NULL,
                               &(struct id_visitor){select_entry, may_have_oldest, &s}, err);
    keep_oldest(&s);
    return rc;
}

struct copy_search {
    struct id_entries *found;
    size_t limit, trim_at_n;
};

static int compare_copies(const void *left, const void *right)
{
    const struct id_entry *a = left, *b = right;
    if (a->hash != b->hash)
        return compare_as_u64(a, b);
    return a->tag != b->tag ? a->tag - b->tag : join_compare_age(b, a);
}

static void keep_newest_copies(struct copy_search *s)
{
    struct id_entry *e = s->found->item;
    size_t n = 0;
    if (s->found->n > 1)
        qsort(e, s->found->n, sizeof *e, compare_copies);
    for (size_t i = 0; i < s->found->n; i++)
        if (n < s->limit || e[n - s->limit].hash != e[i].hash || e[n - s->limit].tag != e[i].tag)
            e[n++] = e[i];
    s->found->n = n;
    s->trim_at_n = n + FOUND_COPIES_MAX;
}

static bool add_copy(void *arg, struct id_entry *e, struct id_entry *key)
{
    struct copy_search *s = arg;
    (void)key;
    id_entries_add(s->found, *e);
    if (s->found->n == s->trim_at_n)
        keep_newest_copies(s);
    return false;
}

int join_find_copies(struct join *j, const struct id_entries *requests, size_t limit,
                     struct id_entries *out, struct err *err)
{
    struct copy_search s = {out, limit, FOUND_COPIES_MAX};
    struct id_entries keys = {0};
    for (size_t i = 0; i < requests->n; i++)
        id_entries_add(&keys, requests->item[i]);
    id_entries_sort(&keys);
    int rc = entry_table_visit(&j->copies, &keys,
                               &(struct id_visitor){.visit = add_copy, .arg = &s}, err);
    keep_newest_copies(&s);
    id_entries_free(&keys);
    return rc;
}
