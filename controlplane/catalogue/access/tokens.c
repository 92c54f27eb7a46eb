/* Named tokens of the admin API, from rows to views. */
#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/part_tokens.h"
#include "catalogue/internal.h"
#include "policy/access/ownership.h"

#include <stdatomic.h>

/* The storage that one token's slices point to; shared by the lists that contain the token. */
struct token_texts {
    _Atomic uint32_t refs;
    struct slice topic[]; /* followed by the bytes */
};

/* Immutable once created; shared by views until a token is added or removed. */
struct part_tokens {
    _Atomic uint32_t refs;
    struct view_token *token;   /* sorted by name */
    struct token_texts **texts; /* a reference for each */
    size_t n;
};

static size_t lines_of(struct slice text)
{
    size_t n = text.n > 0;
    for (size_t i = 0; i < text.n; i++)
        n += text.p[i] == '\n';
    return n;
}

size_t token_topics_split(struct slice text, struct slice *out)
{
    size_t topics_n = 0;
    while (text.n > 0) {
        const uint8_t *end = slice_find(text, '\n');
        size_t n = end ? (size_t)(end - text.p) : text.n;
        out[topics_n++] = slice_of(text.p, n);
        text = slice_from(text, n + (end != NULL));
    }
    return topics_n;
}

static struct slice keep(uint8_t **at, struct slice text)
{
    struct slice kept = slice_of(*at, text.n);
    if (text.n)
        memcpy(*at, text.p, text.n);
    *at += text.n;
    return kept;
}

static void add_row(struct part_tokens *p, const struct row *r)
{
    const struct cell *c = r->cell;
    size_t lines = lines_of(c[ACCESS_TOKEN_TOPICS].b);
    struct token_texts *texts = mem_zalloc(
        1, sizeof *texts + lines * sizeof *texts->topic + c[ACCESS_TOKEN_NAME].b.n +
               c[ACCESS_TOKEN_PRINCIPAL].b.n + c[ACCESS_TOKEN_BY].b.n + c[ACCESS_TOKEN_TOPICS].b.n);
    uint8_t *at = (uint8_t *)(texts->topic + lines);
    struct view_token *t = &p->token[p->n];
    atomic_init(&texts->refs, 1);
    p->texts[p->n++] = texts;
    *t = (struct view_token){.bounds = {.role = ACCESS_ROLE_NONE, .topics = texts->topic},
                             .created_ms = c[ACCESS_TOKEN_CREATED].i,
                             .expires_ms = c[ACCESS_TOKEN_EXPIRES].i,
                             .rev = r->rev};
    t->name = keep(&at, c[ACCESS_TOKEN_NAME].b);
    t->bounds.team = team_login_team(t->name);
    t->principal = keep(&at, c[ACCESS_TOKEN_PRINCIPAL].b);
    t->created_by = keep(&at, c[ACCESS_TOKEN_BY].b);
    (void)access_role_parse(c[ACCESS_TOKEN_ROLE].b, &t->bounds.role);
    t->bounds.topics_n = token_topics_split(keep(&at, c[ACCESS_TOKEN_TOPICS].b), texts->topic);
    ASSERT(c[ACCESS_TOKEN_SHA256].b.n == sizeof t->sha256);
    memcpy(t->sha256, c[ACCESS_TOKEN_SHA256].b.p, sizeof t->sha256);
}

static struct part_tokens *part_new(size_t room)
{
    struct part_tokens *p = MEM_NEW(struct part_tokens);
    atomic_init(&p->refs, 1);
    p->token = mem_alloc((room + 1) * sizeof *p->token);
    p->texts = mem_alloc((room + 1) * sizeof(struct token_texts *));
    return p;
}

static struct part_tokens *read_all(struct catalogue *c)
{
    if (!c->rows.newer)
        return part_new(0);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT count(*) FROM access_token");
    struct part_tokens *p = part_new(rows_step(st) ? (size_t)sqlite3_column_int64(st, 0) : 0);
    sqlite3_finalize(st);
    st = rows_query(&c->rows, "SELECT * FROM access_token ORDER BY name");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_ACCESS_TOKEN, &r);
        add_row(p, &r);
    }
    sqlite3_finalize(st);
    return p;
}

/* Returns the index of the first token whose name does not sort before this one. */
static size_t place_of(const struct view_token *token, size_t n, struct slice name)
{
    size_t low = 0;
    while (low < n) {
        size_t middle = low + (n - low) / 2;
        if (slice_cmp(token[middle].name, name) < 0)
            low = middle + 1;
        else
            n = middle;
    }
    return low;
}

static void share(struct part_tokens *p, const struct part_tokens *old, size_t from, size_t to)
{
    memcpy(p->token + p->n, old->token + from, (to - from) * sizeof *p->token);
    for (size_t i = from; i < to; i++) {
        atomic_fetch_add_explicit(&old->texts[i]->refs, 1, memory_order_relaxed);
        p->texts[p->n++] = old->texts[i];
    }
}

struct part_tokens *part_tokens_change(struct catalogue *c, const struct part_tokens *old,
                                       const struct touched_keys *names)
{
    if (!old)
        return read_all(c);
    struct part_tokens *p = part_new(old->n + names->n);
    size_t from = 0;
    for (size_t i = 0; i < names->n; i++) {
        size_t at = place_of(old->token, old->n, names->key[i]);
        struct row r = row_new(TABLE_ACCESS_TOKEN);
        share(p, old, from, at);
        from = at + (at < old->n && slice_eq(old->token[at].name, names->key[i]));
        r.cell[ACCESS_TOKEN_NAME].b = names->key[i];
        if (rows_get(&c->rows, &r, &c->scratch))
            add_row(p, &r);
    }
    share(p, old, from, old->n);
    return p;
}

struct part_tokens *part_tokens_ref(struct part_tokens *p)
{
    if (p)
        atomic_fetch_add_explicit(&p->refs, 1, memory_order_relaxed);
    return p;
}

void part_tokens_unref(struct part_tokens *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    for (size_t i = 0; i < p->n; i++)
        if (atomic_fetch_sub_explicit(&p->texts[i]->refs, 1, memory_order_acq_rel) == 1)
            mem_free(p->texts[i]);
    mem_free(p->texts);
    mem_free(p->token);
    mem_free(p);
}

const struct view_token *part_tokens_list(const struct part_tokens *p, size_t *n)
{
    *n = p ? p->n : 0;
    return p ? p->token : NULL;
}

const struct view_token *view_token_by_name(const struct view *v, struct slice name)
{
    size_t at = place_of(v->token, v->tokens_n, name);
    return at < v->tokens_n && slice_eq(v->token[at].name, name) ? &v->token[at] : NULL;
}

/* Only digests are compared, so the timing reveals nothing about a token. */
const struct view_token *view_token_by_digest(const struct view *v,
                                              const uint8_t sha256[VIEW_TOKEN_DIGEST_BYTES])
{
    for (size_t i = 0; i < v->tokens_n; i++)
        if (memcmp(v->token[i].sha256, sha256, VIEW_TOKEN_DIGEST_BYTES) == 0)
            return &v->token[i];
    return NULL;
}

bool view_token_is_good(const struct view_token *t, int64_t now_ms)
{
    return !view_token_is_revoked(t) && (!t->expires_ms || now_ms < t->expires_ms);
}
