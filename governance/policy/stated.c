#include "policy/stated.h"

#include "base/check.h"
#include "base/json_read.h"
#include "policy/defaults.h"
#include "policy/parse.h"

#include <stdio.h>

static const struct field_table *topic_fields(void)
{
    return field_table_of(DOCUMENT_TOPIC);
}

static struct slice source_of_field(const struct field *f, const struct contract *c)
{
    return *(const struct slice *)(const void *)((const char *)c + f->offset);
}

/* Is the field's value the same in both? */
static bool agree(const struct field *f, const struct contract *a, const struct contract *b)
{
    struct bytes x = {0}, y = {0};
    if (f->type == FIELD_SOURCE) /* a schema can be large */
        return slice_eq(source_of_field(f, a), source_of_field(f, b));
    field_write_value(f, a, &x);
    field_write_value(f, b, &y);
    bool same = slice_eq(bytes_slice(&x), bytes_slice(&y));
    bytes_free(&x);
    bytes_free(&y);
    return same;
}

/* Would the field have the same value if the contract omitted it? */
static bool has_default(const struct field *f, const struct contract *c, int32_t default_replicas)
{
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct arena arena;
    struct contract other = {0};
    struct parse p = {.doc = &doc, .arena = &arena, .errors = &errors};
    struct slice entry = contract_default_entry(c, f->path);
    if (f->standard == NULL)
        return false;
    arena_init(&arena, 0);
    if (entry.n > 0 && json_parse(&doc, entry, NULL, NULL) == 0)
        parse_set_field(&p, f, &other, "", 0);
    else if (strcmp(f->path, "replicas") == 0)
        other.replicas = default_replicas;
    else if (c->once.id != ONCE_NONE && strcmp(f->path, "once.window") == 0)
        other.once.window_ms = once_default_window_ms(c);
    else if (c->once.id != ONCE_NONE && strcmp(f->path, "once.replay") == 0)
        other.once.replay = REPLAY_TOPIC;
    else
        parse_set_text(&p, f, &other, f->applies && !f->applies(c) ? f->otherwise : f->standard);
    bool same = errors.n == 0 && agree(f, c, &other);
    document_errors_free(&errors);
    json_free(&doc);
    arena_free(&arena);
    return same;
}

/* ---- The stored text: a comma before each path, and one at the end ---- */

bool stated_text_lists(struct slice text, const char *path)
{
    char item[64];
    int n = snprintf(item, sizeof item, ",%s,", path);
    ASSERT(n > 0 && (size_t)n < sizeof item);
    return memmem(text.p, text.n, item, (size_t)n) != NULL;
}

void contract_read_stated(struct contract *c, struct slice text, int32_t default_replicas)
{
    const struct field_table *t = topic_fields();
    c->stated = (struct field_set){0};
    for (size_t i = 0; i < t->n; i++) {
        const struct field *f = &t->field[i];
        if (f->type == FIELD_NOT_BUILT)
            continue;
        if (text.n > 0 ? stated_text_lists(text, f->path)
                       : field_is_count(slice_str(f->path)) && !has_default(f, c, default_replicas))
            field_set_add(&c->stated, i);
    }
}

void contract_write_stated(const struct contract *now, const struct contract *old,
                           struct bytes *out)
{
    const struct field_table *t = topic_fields();
    size_t from = out->n;
    for (const struct field *f = t->field; f < t->field + t->n; f++) {
        /* An export has any value other than the default, whether or not it was stated. */
        if (!contract_states(now, f) ||
            !(field_is_count(slice_str(f->path)) || has_default(f, now, 0)))
            continue;
        /* The default of the replicas may have grown with the cluster. */
        bool is_as_omitted = f == contract_field("replicas") || has_default(f, now, 0);
        if (old == NULL || contract_states(old, f) || !agree(f, now, old) || !is_as_omitted)
            bytes_printf(out, ",%s", f->path);
    }
    bytes_add_u8(out, ',');
    ASSERT(out->n - from <= STATED_TEXT_MAX_BYTES);
}

/* ---- Comparing ---- */

bool contract_releases_replicas(const struct contract *now, const struct contract *old)
{
    return !contract_leaves_count(old, "replicas") && contract_leaves_count(now, "replicas") &&
           now->replicas < DEFAULT_REPLICAS;
}

bool contract_restates(const struct contract *now, const struct contract *old)
{
    const struct field_table *t = topic_fields();
    for (size_t i = 0; i < t->n; i++) {
        const struct field *f = &t->field[i];
        bool waits = field_set_has(old->provisional, i) && !contract_states(now, f);
        if (f->type != FIELD_NOT_BUILT && !waits && !agree(f, now, old))
            return false;
    }
    return !contract_releases_replicas(now, old);
}

/* ---- Exporting ---- */

bool contract_leaves_count(const struct contract *c, const char *path)
{
    ASSERT(field_is_count(slice_str(path)));
    return !contract_states(c, contract_field(path));
}

bool contract_has_policy_default(const struct contract *c, const char *path)
{
    return contract_default_entry(c, path).n > 0;
}

/* The list without its numbers of replicas, which concern only this cluster. */
static struct defaults without_counts(struct defaults all, struct arena *a)
{
    struct defaults rest = {{arena_zalloc(a, all.paths.n + 1, sizeof *all.paths.item), 0},
                            {arena_zalloc(a, all.paths.n + 1, sizeof *all.values.item), 0}};
    for (size_t i = 0; i < all.paths.n; i++) {
        if (field_is_count(all.paths.item[i]))
            continue;
        rest.paths.item[rest.paths.n++] = all.paths.item[i];
        rest.values.item[rest.values.n++] = all.values.item[i];
    }
    return rest;
}

void document_write_export(const struct document *d, struct bytes *out)
{
    ASSERT(d->kind == DOCUMENT_TOPIC);
    const struct field_table *t = topic_fields();
    const struct contract *c = &d->topic;
    struct document exported = *d; /* a shallow copy, which is never freed */
    struct field_set written = c->stated;
    struct arena arena;
    arena_init(&arena, 0);
    for (size_t i = 0; i < t->n; i++) {
        const struct field *f = &t->field[i];
        /* A provisional value stays if the export omits it, and another cluster should not get it.
         */
        if (f->type != FIELD_NOT_BUILT && !field_set_has(c->provisional, i) &&
            field_is_written(f, c) && !field_is_count(slice_str(f->path)) && !has_default(f, c, 0))
            field_set_add(&written, i);
    }
    /* In another cluster the topic is new, and would otherwise spell its JSON keys differently. */
    if (contract_key_schema(c) == SCHEMA_JSON && !contract_has_policy_default(c, "key.canonical"))
        field_set_add(&written, contract_field_index(contract_field("key.canonical")));
    if (c->defaults.paths.item != NULL) {
        exported.topic.defaults = without_counts(c->defaults, &arena);
        field_set_add(&written, contract_field_index(contract_field("policy_defaults")));
    }
    write_contract_fields(&exported, written, out);
    arena_free(&arena);
}
