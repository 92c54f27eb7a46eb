#include "broker/sessions/permissions.h"

#include "access/rules.h"
#include "access/seen.h"
#include "catalogue/access/tokens.h"

enum {
    ANSWERS = 4,
    NAME_MAX_BYTES = 100, /* longer names are not cached */
    COUNT_EACH_MS = 10000,
};

struct answer {
    uint64_t version; /* of the view in which it is valid; 0: empty */
    struct access_need need;
    uint8_t name_n;
    bool named, allowed;
    uint32_t times; /* uses not yet counted */
    int64_t counted_ms;
    uint8_t name[NAME_MAX_BYTES];
};

struct rights {
    unsigned next;
    struct answer answer[ANSWERS];
};

static void count(const struct broker *b, const struct conn *c, struct answer *a)
{
    struct access_question q = {
        .principal = conn_principal(c),
        .issuer_groups = issuer_groups_digests(&c->caller.groups),
        .need = a->need,
        .name = a->named ? slice_of(a->name, a->name_n) : SLICE_NULL,
        .host = access_host(c->peer),
    };
    if (a->times)
        access_seen_add(b->sessions.seen, &q, a->times, b->time_ms);
    a->times = 0;
    a->counted_ms = b->now_ms;
}

static void count_all(const struct broker *b, const struct conn *c)
{
    for (unsigned i = 0; c->rights && i < ANSWERS; i++)
        if (c->rights->answer[i].version)
            count(b, c, &c->rights->answer[i]);
}

static bool is_same(const struct answer *a, const struct access_question *q)
{
    return a->need.operation == q->need.operation && a->need.resource == q->need.resource &&
           a->name_n == q->name.n && a->named == (q->name.p != NULL) &&
           (a->name_n == 0 || memcmp(a->name, q->name.p, a->name_n) == 0);
}

static struct answer *find(const struct broker *b, struct conn *c, const struct access_question *q)
{
    struct rights *r = c->rights;
    for (unsigned i = 0; i < ANSWERS; i++)
        if (r->answer[i].version && is_same(&r->answer[i], q))
            return &r->answer[i];
    struct answer *a = &r->answer[r->next++ % ANSWERS];
    if (a->version)
        count(b, c, a);
    *a = (struct answer){.need = q->need, .name_n = (uint8_t)q->name.n, .named = q->name.p != NULL};
    if (q->name.n)
        memcpy(a->name, q->name.p, q->name.n);
    return a;
}

struct access_question rights_question(const struct broker *b, const struct conn *c,
                                       struct access_need need, struct slice name)
{
    static const struct access_bounds nothing = {.role = ACCESS_ROLE_NONE};
    struct access_question q = {.principal = conn_principal(c),
                                .issuer_groups =
                                    c ? issuer_groups_digests(&c->caller.groups) : SLICE_NULL,
                                .need = need,
                                .name = name,
                                .root = c && caller_is_root(&c->caller),
                                .rules = b->view->access,
                                .view = b->view};
    if (c && c->caller.via == CALLER_NAMED_TOKEN) {
        const struct view_token *t = view_token_by_name(b->view, slice_str(c->caller.token));
        q.bounds = t && !c->closing && !t->bounds.team.n ? &t->bounds : &nothing;
    }
    return q;
}

/* The host is computed only here, because most checks are served from the cache. */
bool rights_allow(const struct broker *b, const struct conn *c, const struct access_question *q)
{
    struct access_question whole = *q;
    whole.host = c ? access_host(c->peer) : SLICE_NULL;
    return b->config.access ? b->config.access(&whole) : access_allows(&whole);
}

bool rights_administers(const struct broker *b, const struct conn *c)
{
    struct access_question q =
        rights_question(b, c, (struct access_need){ACCESS_ALTER, ACCESS_POLICY}, SLICE_NULL);
    return !(q.bounds && q.bounds->topics_n) && rights_allow(b, c, &q);
}

bool rights_may(const struct broker *b, struct conn *c, const struct access_question *q)
{
    /* Root and named tokens need no rule, so a dry run must not miss one. */
    if (q->root || q->bounds || b->config.access)
        return rights_allow(b, c, q);
    /* A request can describe many names, which would displace those that are read and written. */
    if (!c || q->name.n > NAME_MAX_BYTES || access_only_describes(q->need)) {
        struct access_question whole = *q;
        whole.host = c ? access_host(c->peer) : SLICE_NULL;
        access_seen_add(b->sessions.seen, &whole, 1, b->time_ms);
        return access_allows(&whole);
    }
    if (!c->rights)
        c->rights = MEM_NEW(struct rights);
    struct answer *a = find(b, c, q);
    if (a->version != b->view->version + 1) {
        a->version = b->view->version + 1;
        a->allowed = rights_allow(b, c, q);
    }
    a->times++;
    if (a->counted_ms == 0 || b->now_ms - a->counted_ms > COUNT_EACH_MS)
        count(b, c, a); /* the first use is counted immediately */
    return a->allowed;
}

void rights_free(const struct broker *b, struct conn *c)
{
    count_all(b, c);
    mem_free(c->rights);
    c->rights = NULL;
}

const struct access_seen *broker_seen(struct broker *b)
{
    size_t at = 0;
    for (struct conn *c; (c = idmap_next(&b->sessions.conns, &at));)
        count_all(b, c);
    access_seen_forget_old(b->sessions.seen, b->time_ms);
    return b->sessions.seen;
}

/* ---- persistence across restarts ---- */

static const char seen_path[] = "seen";

void rights_begin(struct broker *b)
{
    enum { FILE_MAX = ACCESS_SEEN_MAX * 1024 };
    int64_t n = b->disk->size(b->disk, seen_path);
    if (n <= 0 || n > FILE_MAX)
        return;
    struct bytes file = {0};
    bytes_reserve(&file, (size_t)n);
    if (b->disk->read(b->disk, seen_path, 0, file.p, (size_t)n) == n)
        access_seen_read(b->sessions.seen, slice_of(file.p, (size_t)n));
    bytes_free(&file);
    b->sessions.seen_kept = access_seen_moves(b->sessions.seen);
}

void rights_tick(struct broker *b)
{
    enum { KEEP_EACH_MS = 30000 };
    if (!b->sessions.seen_kept_ms) /* avoid a write at the first request after each start */
        b->sessions.seen_kept_ms = b->now_ms;
    if (b->sessions.seen_kept == access_seen_moves(b->sessions.seen) ||
        b->now_ms - b->sessions.seen_kept_ms < KEEP_EACH_MS)
        return;
    struct bytes file = {0};
    access_seen_write(b->sessions.seen, &file);
    struct buf *buf = buf_from(file.p, file.n);
    disk_op_add_part(disk_ops_add(&b->ops, DISK_BACKGROUND, DISK_WRITE, seen_path), buf,
                     buf_bytes(buf));
    buf_unref(buf);
    bytes_free(&file);
    b->sessions.seen_kept = access_seen_moves(b->sessions.seen);
    b->sessions.seen_kept_ms = b->now_ms;
}

void broker_keep_seen(struct broker *b)
{
    struct bytes file = {0};
    access_seen_write(broker_seen(b), &file);
    b->disk->write(b->disk, seen_path, 0, file.p, file.n);
    bytes_free(&file);
}
