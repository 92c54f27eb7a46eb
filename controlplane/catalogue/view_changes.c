/* The pending changes, as a part of views. */
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/access/tokens.h"
#include "catalogue/internal.h"

#include <stdatomic.h>

struct part_changes {
    _Atomic uint32_t refs;
    size_t n;
    struct view_change *item; /* in the arena, as are its slices */
    struct arena arena;
};

void part_changes_unref(struct part_changes *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    arena_free(&p->arena);
    mem_free(p);
}

static struct slice take_until(struct slice *text, char separator)
{
    const uint8_t *end = slice_find(*text, separator);
    struct slice part = end ? slice_of(text->p, (size_t)(end - text->p)) : *text;
    *text = slice_from(*text, part.n + (end != NULL));
    return part;
}

static void read_terms(struct view_change *c, struct slice text)
{
    enum { LINES = 4 };
    struct slice action, *const line[LINES] = {&action, &c->credential, &c->effects, &c->needs};
    for (size_t i = 0; i < LINES; i++) {
        const uint8_t *end = text.n ? slice_find(text, '\n') : NULL;
        if (!end)
            return;
        *line[i] = slice_of(text.p, (size_t)(end - text.p));
        text = slice_of(end + 1, text.n - line[i]->n - 1);
    }
    struct slice rest = action;
    action = take_until(&rest, '\t');
    c->needs_administrator = slice_eq_str(take_until(&rest, '\t'), CHANGE_ADMINISTRATOR);
    c->approved_teams = take_until(&rest, '\t');
    c->own_team = rest;
    const uint8_t *space = slice_find(action, ' ');
    c->teams = space ? slice_from(action, (size_t)(space - action.p)) : SLICE_NULL;
    const uint8_t *last = memmem(text.p, text.n, "]\n{\"access\":", strlen("]\n{\"access\":"));
    c->changes = last ? slice_of(text.p, (size_t)(last + 1 - text.p)) : text;
    c->access = last ? slice_from(text, c->changes.n + 1) : SLICE_NULL;
    c->has_terms = true;
    c->requests_access = slice_eq_str(take_until(&action, ' '), CHANGE_ACCESS_REQUEST);
}

static struct part_changes *changes_all(struct catalogue *c)
{
    struct part_changes *p = MEM_NEW(struct part_changes);
    atomic_init(&p->refs, 1);
    arena_init(&p->arena, 0);
    p->item = arena_zalloc(&p->arena, CATALOGUE_PENDING_MAX, sizeof *p->item);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM change ORDER BY id");
    while (rows_step(st) && p->n < CATALOGUE_PENDING_MAX) {
        struct row r;
        rows_column_row(st, TABLE_CHANGE, &r);
        p->item[p->n++] = (struct view_change){
            .id = (int32_t)r.cell[CHANGE_ID].i,
            .principal = arena_copy(&p->arena, r.cell[CHANGE_PRINCIPAL].b),
            .team = arena_copy(&p->arena, r.cell[CHANGE_TEAM].b),
            .summary = arena_copy(&p->arena, r.cell[CHANGE_SUMMARY].b),
            .call = arena_copy(&p->arena, r.cell[CHANGE_REQUEST].b),
            .created_ms = r.cell[CHANGE_CREATED].i,
            .expires_ms = r.cell[CHANGE_EXPIRES].i,
            .rev = r.rev,
        };
        read_terms(&p->item[p->n - 1], arena_copy(&p->arena, r.cell[CHANGE_KIND].b));
    }
    sqlite3_finalize(st);
    return p;
}

void build_changes(struct catalogue *c, struct view_full *full, const struct view_full *old,
                   const struct touched *t)
{
    struct part_changes *before = old->parts.changes;
    if (!c->rows.newer)
        return;
    if (t->changes || t->everything) {
        full->parts.changes = changes_all(c);
    } else if (before) {
        atomic_fetch_add_explicit(&before->refs, 1, memory_order_relaxed);
        full->parts.changes = before;
    }
}

size_t view_changes_n(const struct view *v)
{
    const struct part_changes *p = full_of(v)->parts.changes;
    return p ? p->n : 0;
}

const struct view_change *view_change_at(const struct view *v, size_t i)
{
    return &full_of(v)->parts.changes->item[i];
}

const struct view_change *view_change_by_id(const struct view *v, int32_t id)
{
    for (size_t i = 0; i < view_changes_n(v); i++)
        if (view_change_at(v, i)->id == id)
            return view_change_at(v, i);
    return NULL;
}

/* --- ended changes: one line for each member, of which only the last can have line breaks --- */

struct part_ended_changes {
    size_t n;
    struct ended_change *item; /* owned; its slices are in the arena */
    struct arena arena;
};

void ended_change_write(const struct ended_change *e, struct bytes *out)
{
    const struct view_change *c = &e->was;
    bytes_printf(out, "%lld\n%.*s\n%.*s\n%.*s\n%.*s%.*s\n", (long long)e->ended_ms,
                 SLICE_FMT(c->credential), SLICE_FMT(c->own_team), SLICE_FMT(c->team),
                 SLICE_FMT(c->teams), SLICE_FMT(c->approved_teams));
    bytes_printf(out, "%.*s\n%.*s\n%.*s\n%.*s", SLICE_FMT(c->principal), SLICE_FMT(c->summary),
                 SLICE_FMT(e->outcome), SLICE_FMT(e->reason));
}

static void read_ended(struct ended_change *e, struct slice text)
{
    struct view_change *c = &e->was;
    struct slice *const line[] = {&c->credential, &c->own_team, &c->team,   &c->teams,
                                  &c->principal,  &c->summary,  &e->outcome};
    e->ended_ms = slice_to_int(take_until(&text, '\n'), INT64_MAX);
    for (size_t i = 0; i < sizeof line / sizeof(struct slice *); i++)
        *line[i] = take_until(&text, '\n');
    e->reason = text;
    c->has_terms = true;
}

struct part_ended_changes *part_ended_changes_make(struct catalogue *c)
{
    struct part_ended_changes *p = MEM_NEW(struct part_ended_changes);
    size_t cap = 0;
    arena_init(&p->arena, 0);
    sqlite3_stmt *st = rows_query(
        &c->rows, "SELECT * FROM meta WHERE name GLOB 'ended_change/*' ORDER BY rev DESC, name");
    while (rows_step(st) && p->n < ENDED_CHANGES_MAX) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        MEM_ROOM(p->item, p->n, cap, 8);
        p->item[p->n] = (struct ended_change){.was.id = (int32_t)r.cell[META_NUMBER].i};
        read_ended(&p->item[p->n++], arena_copy(&p->arena, r.cell[META_CONTENT].b));
    }
    (void)sqlite3_finalize(st);
    return p;
}

void part_ended_changes_free(struct part_ended_changes *p)
{
    arena_free(&p->arena);
    mem_free(p->item);
    mem_free(p);
}

const struct ended_change *view_ended_change_at(const struct view *v, size_t i)
{
    const struct part_ended_changes *p = full_of(v)->parts.meta.ended_changes;
    return p && i < p->n ? &p->item[i] : NULL;
}

/* --- the requester's credential: "password", or the beginning of a token's SHA-256 in hex --- */

static bool is_token(const struct view_change *c, const uint8_t *sha256)
{
    uint8_t begins[CHANGE_DIGEST_CHARS / 2];
    size_t n = 0;
    return hex_get(c->credential, begins, sizeof begins, &n) && n == sizeof begins &&
           memcmp(begins, sha256, n) == 0;
}

size_t view_access_requests_n(const struct view *v)
{
    size_t n = 0;
    for (size_t i = 0; i < view_changes_n(v); i++)
        n += view_change_at(v, i)->requests_access;
    return n;
}

bool view_changes_are_full(const struct view *v, bool requests_access)
{
    size_t all = view_changes_n(v), requests = view_access_requests_n(v);
    return all >= CATALOGUE_PENDING_MAX ||
           (requests_access ? requests >= CATALOGUE_ACCESS_REQUESTS_MAX
                            : all - requests >= CATALOGUE_CHANGES_MAX);
}

void change_write_credential(const struct view *v, const struct caller *c, struct bytes *out)
{
    const struct view_token *t =
        c->via == CALLER_NAMED_TOKEN ? view_token_by_name(v, slice_str(c->token)) : NULL;
    if (t)
        hex_add(out, slice_of(t->sha256, CHANGE_DIGEST_CHARS / 2));
    else if (c->via == CALLER_TOKEN && v->secrets.token_set)
        hex_add(out, slice_of(v->secrets.token_sha256, CHANGE_DIGEST_CHARS / 2));
    else if (c->via == CALLER_PLAIN || c->via == CALLER_SCRAM_SHA_256 ||
             c->via == CALLER_SCRAM_SHA_512)
        bytes_add_str(out, "password");
}

bool view_change_is_by_password(const struct view_change *c)
{
    return !c->has_terms || slice_eq_str(c->credential, "password");
}

bool view_change_is_by_token(const struct view_change *c, const struct view_token *t)
{
    return c->has_terms ? is_token(c, t->sha256) : t->created_ms <= c->created_ms;
}

bool view_change_admin_token_is_good(const struct view *v, const struct view_change *c,
                                     int64_t now_ms)
{
    const struct view_secrets *s = &v->secrets;
    if (!c->has_terms || !s->token_set || is_token(c, s->token_sha256))
        return true;
    /* Before FEATURE_NODE_KEYS, the catalogue did not know the cluster's first token, so a change
     * requested with it has an empty credential. */
    if (s->token_before_until_ms == 0)
        return true;
    return now_ms < s->token_before_until_ms &&
           (!c->credential.n || is_token(c, s->token_before_sha256));
}
