/* Named tokens of the admin API, from rows to views. */
#include "base/check.h"
#include "base/mem.h"
#include "catalogue/internal.h"
#include "catalogue/part_tokens.h"

#include <stdatomic.h>

/* Immutable once made; shared by views until a token comes or goes. */
struct part_tokens {
    _Atomic uint32_t refs;
    struct view_token *token; /* by name */
    size_t n;
    struct arena arena;
};

static size_t lines_of(struct slice text)
{
    size_t n = text.n > 0;
    for (size_t i = 0; i < text.n; i++)
        n += text.p[i] == '\n';
    return n;
}

static struct access_bounds bounds_of(const struct row *r, struct arena *a)
{
    struct access_bounds b = {.role = ACCESS_ROLE_NONE};
    struct slice text = arena_copy(a, r->cell[ACCESS_TOKEN_TOPICS].b);
    struct slice *topic = arena_zalloc(a, lines_of(text) + 1, sizeof *topic);
    access_role_parse(r->cell[ACCESS_TOKEN_ROLE].b, &b.role);
    while (text.n) {
        const uint8_t *end = memchr(text.p, '\n', text.n);
        size_t n = end ? (size_t)(end - text.p) : text.n;
        topic[b.topics_n++] = slice_of(text.p, n);
        text = slice_of(text.p + n + (end != NULL), text.n - n - (end != NULL));
    }
    b.topics = topic;
    return b;
}

struct part_tokens *part_tokens_make(struct catalogue *c)
{
    struct part_tokens *p = MEM_NEW(struct part_tokens);
    size_t cap = 0;
    atomic_init(&p->refs, 1);
    arena_init(&p->arena, 0);
    if (!c->rows.newer)
        return p;
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM access_token ORDER BY name");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_ACCESS_TOKEN, &r);
        MEM_ROOM(p->token, p->n, cap, 4);
        struct view_token *t = &p->token[p->n++];
        *t = (struct view_token){
            .name = arena_copy(&p->arena, r.cell[ACCESS_TOKEN_NAME].b),
            .principal = arena_copy(&p->arena, r.cell[ACCESS_TOKEN_PRINCIPAL].b),
            .bounds = bounds_of(&r, &p->arena),
            .created_ms = r.cell[ACCESS_TOKEN_CREATED].i,
            .expires_ms = r.cell[ACCESS_TOKEN_EXPIRES].i,
            .created_by = arena_copy(&p->arena, r.cell[ACCESS_TOKEN_BY].b),
        };
        ASSERT(r.cell[ACCESS_TOKEN_SHA256].b.n == sizeof t->sha256);
        memcpy(t->sha256, r.cell[ACCESS_TOKEN_SHA256].b.p, sizeof t->sha256);
    }
    sqlite3_finalize(st);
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
    mem_free(p->token);
    arena_free(&p->arena);
    mem_free(p);
}

const struct view_token *part_tokens_list(const struct part_tokens *p, size_t *n)
{
    *n = p ? p->n : 0;
    return p ? p->token : NULL;
}

const struct view_token *view_token_by_name(const struct view *v, struct slice name)
{
    size_t low = 0, high = v->tokens_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int cmp = slice_cmp(v->token[middle].name, name);
        if (cmp == 0)
            return &v->token[middle];
        if (cmp < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

/* Digests are compared, so the time that it takes tells nothing of a token. */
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
