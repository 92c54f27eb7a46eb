#include "policy/rules/internal.h"

#include "base/codec.h"

static struct cel_value checked_text(struct cel_run *run, struct slice text, const char *otherwise)
{
    return cel_charge_bytes(run, text.n) && utf8_valid(text) ? cel_string(text)
                                                             : cel_error(otherwise);
}

/* ---- headers ---- */

/* Writ adds these to a record, so a rule that limits the headers must not see them. */
static bool is_added_by_writ(struct slice name)
{
    if (!slice_take(&name, "writ-"))
        return false;
    return slice_eq_str(name, "idempotency") || slice_eq_str(name, "once-checksum") ||
           slice_starts(name, SLICE_LIT("retry-"));
}

static bool is_visible(const struct cel_value *headers, struct slice name)
{
    return headers->aux == RULE_ALL_HEADERS || !is_added_by_writ(name);
}

/* The next header of this name at or after `from`, or self->object.n. */
static size_t header_named(struct cel_run *run, const struct cel_value *self, struct slice name,
                           size_t from)
{
    const struct sign_header *h = self->object.p;
    for (size_t i = from; i < self->object.n && cel_charge(run, 1); i++)
        if (h[i].name.n == name.n && cel_charge_bytes(run, name.n) && slice_eq(h[i].name, name))
            return i;
    return self->object.n;
}

/* Consumers differ in which of several headers they read, so all must agree. A null header counts
 * as absent, as for headers.required. */
static bool header_value(struct cel_run *run, const struct cel_value *self, size_t first,
                         struct cel_value *out)
{
    const struct sign_header *h = self->object.p;
    struct slice value = h[first].value;
    for (size_t i = first; (i = header_named(run, self, h[first].name, i + 1)) < self->object.n;) {
        if (!cel_charge_bytes(run, value.n) || !h[i].value.p != !value.p ||
            !slice_eq(h[i].value, value)) {
            *out = cel_error("a header has two different values");
            return true;
        }
    }
    if (value.p)
        *out = checked_text(run, value, "a header is not UTF-8 text");
    return value.p != NULL;
}

static bool headers_find(struct cel_run *run, const struct cel_value *self,
                         const struct cel_value *key, struct cel_value *out)
{
    size_t i = key->kind == CEL_STRING && is_visible(self, key->s)
                   ? header_named(run, self, key->s, 0)
                   : self->object.n;
    return i < self->object.n && header_value(run, self, i, out);
}

static bool headers_next(struct cel_run *run, const struct cel_value *self, struct cel_iterator *it,
                         struct cel_value *key, struct cel_value *out)
{
    const struct sign_header *h = self->object.p;
    struct cel_value unused;
    while (it->at[0] < self->object.n && run->steps >= 0) {
        size_t i = it->at[0]++;
        if (header_named(run, self, h[i].name, 0) == i && is_visible(self, h[i].name) &&
            header_value(run, self, i, out ? out : &unused)) {
            *key = checked_text(run, h[i].name, "the name of a header is not UTF-8 text");
            return true;
        }
    }
    return false;
}

static size_t headers_size(struct cel_run *run, const struct cel_value *self)
{
    struct cel_iterator it = {0};
    struct cel_value name;
    size_t n = 0;
    while (headers_next(run, self, &it, &name, NULL))
        n++;
    return n;
}

const struct cel_type rule_headers_type = {
    .kind = CEL_MAP, .key = CEL_T(STRING), .element = CEL_T(STRING)};

struct cel_value rule_headers_value(const struct judge_record *rec)
{
    static const struct cel_class cls = {.size = headers_size,
                                         .next = headers_next,
                                         .find = headers_find,
                                         .no_such_key = VERDICT_NO_SUCH_HEADER};
    return (struct cel_value){.kind = CEL_MAP, .object = {&cls, rec->headers, rec->headers_n}};
}

/* ---- writer ---- */

enum { WRITER_PRINCIPAL, WRITER_PRODUCERS, WRITER_TEAMS, WRITER_FIELDS };

struct rule_writer {
    const struct judge_context *ctx;
    const struct producer *signer; /* NULL: the record is not signed */
    struct cel_value list[2];      /* producers and teams; null: not read yet */
};

#define WRITER_FIELD(text, of)                                                                     \
    {                                                                                              \
        .name = {(const uint8_t *)(text), sizeof(text) - 1}, .type = (of)                          \
    }

static const struct cel_type writer_names = {.kind = CEL_LIST, .element = CEL_T(STRING)};
static const struct cel_field writer_fields[WRITER_FIELDS] = {
    [WRITER_PRINCIPAL] = WRITER_FIELD("principal", CEL_T(STRING)),
    [WRITER_PRODUCERS] = WRITER_FIELD("producers", &writer_names),
    [WRITER_TEAMS] = WRITER_FIELD("teams", &writer_names),
};
const struct cel_type rule_writer_type = {
    .kind = CEL_MESSAGE, .name = "writer", .fields = writer_fields, .n_fields = WRITER_FIELDS};

static const struct producer *writer_next(const struct rule_writer *w, size_t *at)
{
    const struct judge_context *ctx = w->ctx;
    if (w->signer)
        return (*at)++ == 0 ? w->signer : NULL;
    return ctx->next_producer ? ctx->next_producer(ctx->find_key_arg, ctx->principal, at) : NULL;
}

static struct cel_value writer_list(struct cel_run *run, const struct rule_writer *w, bool teams)
{
    size_t n = 0, most = 0;
    for (size_t at = 0; writer_next(w, &at);)
        most++;
    struct cel_value *item = cel_alloc(run, (most + 1) * sizeof *item);
    const struct producer *p;
    for (size_t at = 0; item && run->steps >= 0 && (p = writer_next(w, &at)) != NULL;) {
        size_t i = teams ? 0 : n;
        while (i < n && cel_charge(run, 1) && !slice_eq(item[i].s, p->team))
            i++;
        if (i == n)
            item[n++] = cel_string(teams ? p->team : p->name);
    }
    return cel_list(item, n);
}

/* A list is made once, because a rule may read it for each item of a record. */
static bool writer_field(struct cel_run *run, const struct cel_value *self,
                         const struct cel_field *f, struct cel_value *out)
{
    struct rule_writer *w = (struct rule_writer *)(uintptr_t)self->object.p;
    if (f == &writer_fields[WRITER_PRINCIPAL]) {
        *out = checked_text(run, w->ctx->principal, "the principal is not UTF-8 text");
        return true;
    }
    bool teams = f == &writer_fields[WRITER_TEAMS];
    if (w->list[teams].kind == CEL_NULL)
        w->list[teams] = writer_list(run, w, teams);
    *out = w->list[teams];
    return true;
}

struct cel_value rule_writer_value(struct cel_run *run, const struct judge_context *ctx,
                                   const struct producer *signer)
{
    static const struct cel_class cls = {.type = &rule_writer_type, .field = writer_field};
    struct rule_writer *w = cel_alloc(run, sizeof *w);
    if (!w)
        return cel_null();
    *w = (struct rule_writer){.ctx = ctx, .signer = signer};
    return (struct cel_value){.kind = CEL_MESSAGE, .object = {&cls, w, 0}};
}
