#include "avro/meaning.h"

#include "avro/internal.h"
#include "base/json_value.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/renames.h"

#include <stdio.h>

enum { AVRO_NAME_SHOWN_BYTES = 60, AVRO_DEFAULT_SHOWN_BYTES = 48 };

struct resolved_types {
    const struct avro_type *r, *w;
};

struct avro_meaning_search {
    struct record_pair at;
    struct schema_conflicts *found;       /* may be NULL */
    const struct schema_conflict *wanted; /* may be NULL */
    struct misread_field match;           /* of `wanted` */
    bool has_match, differs, changes_enum_default;
    /* If set, only enums are compared. It has the writer's enums that the previous version reads
     * with a default, alone and together with that default. */
    struct map *previous_defaults;
    bool is_previous; /* the reader is, so this search fills the map */
    struct resolved_types *queue;
    uint32_t queue_n, queue_cap;
    struct map seen;
    struct arena arena;
    int64_t steps;
};

static void queue_types(struct avro_meaning_search *s, const struct avro_type *r,
                        const struct avro_type *written)
{
    bool is_union = written->kind == AVRO_UNION;
    for (uint32_t i = 0; i < (is_union ? written->n : 1) && s->steps >= 0; i++) {
        const struct avro_type *w = is_union ? written->part[i] : written;
        if (w->kind < AVRO_ENUM)
            continue;
        s->steps -= 1 + (r->kind == AVRO_UNION ? r->n / 64 : 0);
        struct resolved_types pair = {resolve_type(s->at.reader, r, written, w), w};
        if (!pair.r || map_put(&s->seen, slice_of(&pair, sizeof pair), s))
            continue;
        MEM_ROOM(s->queue, s->queue_n, s->queue_cap, 16);
        s->queue[s->queue_n++] = pair;
    }
}

/* ---- Conflicts ---- */

static const char *shown_default(struct avro_meaning_search *s, const struct avro_schema *schema,
                                 const struct avro_type *t, uint32_t i)
{
    struct bytes text = {0};
    json_squeeze(json_verbatim(&schema->documents[t->document], t->field[i].standard), &text);
    size_t n = text.n < AVRO_DEFAULT_SHOWN_BYTES ? text.n : AVRO_DEFAULT_SHOWN_BYTES;
    while (n > 0 && n < text.n && (text.p[n] & 0xc0) == 0x80)
        n--;
    const char *shown =
        arena_printf(&s->arena, "%.*s%s", (int)n, (const char *)text.p, n < text.n ? "..." : "");
    bytes_free(&text);
    return shown;
}

static void locate_type(const struct avro_schema *schema, const struct avro_type *t, char path[256])
{
    struct schema_problem at;
    struct bytes place = {0};
    avro_place(schema, t, &place);
    avro_problem(&at, &place, "");
    memcpy(path, at.path, sizeof at.path);
    bytes_free(&place);
}

static void add_conflict(struct avro_meaning_search *s, struct schema_conflict *c)
{
    s->differs = true;
    if (!s->found || s->found->n++ >= s->found->cap)
        return;
    locate_type(s->at.reader, s->at.r, c->path);
    locate_type(s->at.writer, s->at.w, c->other_path);
    s->found->item[s->found->n - 1] = *c;
}

static const char *shown_field(struct avro_meaning_search *s, const struct avro_field *f,
                               const struct avro_type *nested, uint32_t inner)
{
    return nested ? arena_printf(&s->arena, "%.*s/%.*s", SLICE_FMT(f->name),
                                 SLICE_FMT(nested->field[inner].name))
                  : arena_strdup(&s->arena, f->name);
}

static void report_field(struct avro_meaning_search *s, struct misread_field field, bool is_renamed)
{
    const struct record_pair *at = &s->at;
    struct schema_conflict c = {.forward =
                                    s->wanted ? s->wanted->forward : s->found && s->found->forward};
    const char *name[2] = {
        shown_field(s, &at->w->field[field.written], field.written_nested, field.inner),
        shown_field(s, &at->r->field[field.read], field.read_nested, field.inner)};
    const int newer = c.forward ? 0 : 1;
    const char *remedy = SCHEMA_REMEDY_DEFAULT;
    if (is_renamed) {
        (void)snprintf(c.message, sizeof c.message, "%.*s seems to be renamed to %.*s",
                       AVRO_NAME_SHOWN_BYTES, name[1 - newer], AVRO_NAME_SHOWN_BYTES, name[newer]);
        remedy = SCHEMA_REMEDY_RENAMED;
    } else {
        const char *value[2] = {shown_default(s, at->writer, at->w, field.written),
                                shown_default(s, at->reader, at->r, field.read)};
        (void)snprintf(c.message, sizeof c.message, "the default of %.*s changes from %s to %s",
                       AVRO_NAME_SHOWN_BYTES, name[newer], value[1 - newer], value[newer]);
    }
    (void)snprintf(c.rule, sizeof c.rule, "%s",
                   is_renamed ? SCHEMA_RULE_RENAMED : SCHEMA_RULE_DEFAULT);
    (void)snprintf(c.remedy, sizeof c.remedy, "%s", remedy);
    if (s->wanted && strcmp(s->wanted->message, c.message) == 0) {
        s->match = field;
        s->has_match = true;
    }
    add_conflict(s, &c);
}

/* ---- Symbols ---- */

/* Empty if the enum has none. */
static struct slice enum_default(struct avro_meaning_search *s, const struct avro_schema *schema,
                                 const struct avro_type *t)
{
    return json_get_string(&schema->documents[t->document], t->node, "default", &s->arena);
}

/* Reports the writer's symbols that the reader lacks. */
static void report_symbols(struct avro_meaning_search *s, struct slice read_as, const char *remedy)
{
    const struct avro_type *r = s->at.r;
    const struct avro_type *w = s->at.w;
    struct map known = {0};
    s->steps -= (r->n + w->n) / 64;
    for (uint32_t i = 0; i < r->n; i++)
        map_put(&known, r->symbol[i], s);
    for (uint32_t i = 0; i < w->n; i++) {
        if (map_get(&known, w->symbol[i]))
            continue;
        struct schema_conflict c = {.rule = AVRO_RULE_SYMBOL};
        (void)snprintf(c.message, sizeof c.message,
                       "lacks the symbol %.*s, so stored values become the default %.*s",
                       SLICE_FMT(w->symbol[i]), SLICE_FMT(read_as));
        (void)snprintf(c.remedy, sizeof c.remedy, "%s", remedy);
        add_conflict(s, &c);
    }
    map_free(&known);
}

/* An enum's default exists so that older consumers can read new symbols. Only the loss of a stored
 * symbol is therefore a conflict. Without a default, the comparison of the valid values decides. */
static void compare_enums(struct avro_meaning_search *s)
{
    const struct slice read_as = enum_default(s, s->at.reader, s->at.r);
    const struct slice was = enum_default(s, s->at.writer, s->at.w);
    if (read_as.n == 0 || (s->found && s->found->forward))
        return;
    s->changes_enum_default |= was.n > 0 && !slice_eq(read_as, was);
    if (!s->previous_defaults) {
        report_symbols(s, read_as, "keep the symbol, even if producers no longer send it");
        return;
    }
    const char *alone = arena_printf(&s->arena, "%u %u", s->at.w->document, s->at.w->node);
    const char *with_default = arena_printf(&s->arena, "%s %.*s", alone, SLICE_FMT(read_as));
    if (s->is_previous) {
        map_put(s->previous_defaults, slice_str(alone), s->previous_defaults);
        map_put(s->previous_defaults, slice_str(with_default), s->previous_defaults);
    } else if (map_get(s->previous_defaults, slice_str(alone)) &&
               !map_get(s->previous_defaults, slice_str(with_default))) {
        report_symbols(s, read_as, "keep the enum's default, or add the symbol again");
    }
}

/* ---- Defaults ---- */

/* A default, or a part of it, with its type. */
struct typed_default {
    const struct json_doc *doc;
    uint32_t node;
    const struct avro_type *type;
};

/* The record that a default which is an object stands for, or NULL. */
static const struct avro_type *default_record(const struct typed_default *d)
{
    const struct avro_type *t = d->type;
    for (uint32_t i = 0; d->type->kind == AVRO_UNION && i < d->type->n; i++)
        if (t->kind != AVRO_RECORD && t->kind != AVRO_MAP)
            t = d->type->part[i];
    return t->kind == AVRO_RECORD && json_type(d->doc, d->node) == JSON_OBJECT ? t : NULL;
}

/* A default that is a record gains and loses fields together with its type. A field that it omits
 * has a default of its own, which is compared there. The parser limits the depth. */
static bool avro_defaults_agree(struct avro_meaning_search *s, struct typed_default read,
                                struct typed_default written)
{
    if (json_equal(read.doc, read.node, written.doc, written.node))
        return true;
    const struct avro_type *r = default_record(&read);
    const struct avro_type *w = default_record(&written);
    if (!r || !w)
        return false;
    for (uint32_t i = 0; i < r->n && --s->steps >= 0; i++) {
        uint32_t k = resolve_field(s->at.reader, r, i, w);
        if (k == w->n)
            continue;
        struct typed_default a = {read.doc, json_get_slice(read.doc, read.node, r->field[i].name),
                                  r->part[i]};
        struct typed_default b = {
            written.doc, json_get_slice(written.doc, written.node, w->field[k].name), w->part[k]};
        if (a.node == JSON_NONE && b.node == JSON_NONE)
            continue;
        if (a.node == JSON_NONE)
            a = (struct typed_default){&s->at.reader->documents[r->document], r->field[i].standard,
                                       a.type};
        if (b.node == JSON_NONE)
            b = (struct typed_default){&s->at.writer->documents[w->document], w->field[k].standard,
                                       b.type};
        if (a.node == JSON_NONE || b.node == JSON_NONE || !avro_defaults_agree(s, a, b))
            return false;
    }
    return true;
}

/* The default is the value of records from before the field existed, and of JSON that omits it. If
 * only one schema has a default, the other reads no such record, so there is only one reading. */
static void compare_field_default(struct avro_meaning_search *s, struct misread_field field)
{
    const struct record_pair *at = &s->at;
    struct typed_default read = {&at->reader->documents[at->r->document],
                                 at->r->field[field.read].standard, at->r->part[field.read]};
    struct typed_default written = {&at->writer->documents[at->w->document],
                                    at->w->field[field.written].standard,
                                    at->w->part[field.written]};
    if (read.node != JSON_NONE && written.node != JSON_NONE &&
        !avro_defaults_agree(s, read, written))
        report_field(s, field, false);
}

/* ---- Renames ---- */

static struct field_label label_of(struct avro_meaning_search *s, const struct avro_schema *schema,
                                   const struct avro_type *t, uint32_t i)
{
    const struct json_doc *doc = &schema->documents[t->document];
    uint32_t fields = json_get(doc, t->node, "fields");
    uint32_t node = json_first_item(doc, fields);
    for (uint32_t k = 0; k < i && node != JSON_NONE; k++)
        node = json_sibling(doc, fields, node);
    s->steps -= i / 64;
    return (struct field_label){t->field[i].name, json_get_string(doc, node, "doc", &s->arena)};
}

/* Could the reader's type hold a value of the writer's other than null? */
static bool holds_same_values(const struct avro_meaning_search *s, const struct avro_type *r,
                              const struct avro_type *written)
{
    bool is_union = written->kind == AVRO_UNION;
    for (uint32_t i = 0; i < (is_union ? written->n : 1); i++) {
        const struct avro_type *w = is_union ? written->part[i] : written;
        const struct avro_type *read = resolve_type(s->at.reader, r, written, w);
        if (w->kind != AVRO_NULL && read && read->meaning == w->meaning &&
            (w->name.n == 0 || names_resemble(read->name, w->name)))
            return true;
    }
    return false;
}

/* Pairs the reader's fields that get their default with the writer's fields that are skipped. */
static void pair_lone_fields(struct avro_meaning_search *s, bool *is_written, bool *is_read,
                             bool is_type_enough)
{
    const struct record_pair *at = &s->at;
    for (uint32_t i = 0; i < at->r->n && s->steps >= 0; i++) {
        if (is_written[i] || at->r->field[i].standard == JSON_NONE)
            continue;
        struct field_label label = label_of(s, at->reader, at->r, i);
        s->steps -= at->w->n / 64;
        for (uint32_t k = 0; k < at->w->n && !is_written[i]; k++) {
            if (is_read[k] || --s->steps < 0 ||
                !field_is_renamed(label_of(s, at->writer, at->w, k), label,
                                  is_type_enough &&
                                      holds_same_values(s, at->r->part[i], at->w->part[k])))
                continue;
            is_written[i] = is_read[k] = true;
            report_field(s, (struct misread_field){.read = i, .written = k}, true);
        }
    }
}

/* The record that a field holds, possibly as the only alternative to null. Otherwise NULL. */
static const struct avro_type *nested_record(const struct avro_type *t)
{
    if (t->kind == AVRO_UNION && t->n == 2 && t->part[0]->kind == AVRO_NULL)
        t = t->part[1];
    else if (t->kind == AVRO_UNION && t->n == 2 && t->part[1]->kind == AVRO_NULL)
        t = t->part[0];
    return t->kind == AVRO_RECORD ? t : NULL;
}

/* Does the reader's i-th field, or the writer's, hold a record in which the other side has the
 * j-th field too? */
static bool is_nested_on_both_sides(struct avro_meaning_search *s, bool is_reader, uint32_t i,
                                    uint32_t j)
{
    const struct avro_type *own = is_reader ? s->at.r : s->at.w;
    const struct avro_type *other = is_reader ? s->at.w : s->at.r;
    const struct slice name = nested_record(own->part[i])->field[j].name;
    s->steps -= 1 + other->n / 64;
    for (uint32_t k = 0; k < other->n; k++) {
        const struct avro_type *nested = nested_record(other->part[k]);
        if (!nested || !slice_eq(other->field[k].name, own->field[i].name))
            continue;
        s->steps -= nested->n / 64;
        for (uint32_t m = 0; m < nested->n; m++)
            if (slice_eq(nested->field[m].name, name))
                return true;
    }
    return false;
}

/* Pairs the lone fields of one side with those of the same name that only the other side has in a
 * nested record. `is_inward`: the reader has that record. */
static void pair_moved_fields(struct avro_meaning_search *s, bool *is_written, bool *is_read,
                              bool is_inward)
{
    const struct avro_type *flat = is_inward ? s->at.w : s->at.r;
    const struct avro_type *outer = is_inward ? s->at.r : s->at.w;
    bool *is_paired = is_inward ? is_read : is_written;
    struct map lone = {0};
    bool has_lone = false;
    for (uint32_t k = 0; k < flat->n; k++) {
        if (is_paired[k])
            continue;
        map_put(&lone, flat->field[k].name, &is_paired[k]);
        has_lone = true;
    }
    for (uint32_t i = 0; has_lone && i < outer->n && s->steps >= 0; i++) {
        const struct avro_type *nested = nested_record(outer->part[i]);
        s->steps -= nested ? nested->n / 16 : 0;
        for (uint32_t j = 0; nested && j < nested->n && s->steps >= 0; j++) {
            bool *moved = map_get(&lone, nested->field[j].name);
            if (!moved || *moved || is_nested_on_both_sides(s, is_inward, i, j))
                continue;
            const uint32_t k = (uint32_t)(moved - is_paired);
            const struct avro_field *absent = !is_inward      ? &flat->field[k]
                                              : is_written[i] ? &nested->field[j]
                                                              : &outer->field[i];
            if (absent->standard == JSON_NONE)
                continue; /* the reader rejects the records, which is reported */
            *moved = true;
            report_field(s,
                         is_inward ? (struct misread_field){i, k, nested, NULL, j}
                                   : (struct misread_field){k, i, NULL, nested, j},
                         true);
        }
    }
    map_free(&lone);
}

static void compare_records(struct avro_meaning_search *s)
{
    const struct avro_type *r = s->at.r;
    const struct avro_type *w = s->at.w;
    bool *is_written = mem_zalloc(r->n + 1, sizeof *is_written);
    bool *is_read = mem_zalloc(w->n + 1, sizeof *is_read);
    struct map positions = {0};
    for (uint32_t k = 0; k < w->n; k++)
        map_put(&positions, w->field[k].name, &is_read[k]);
    for (uint32_t i = 0; i < r->n && --s->steps >= 0; i++) {
        const bool *named = map_get(&positions, r->field[i].name);
        uint32_t k = named ? (uint32_t)(named - is_read) : w->n;
        if (!named && r->field[i].aliases != JSON_NONE) {
            k = resolve_field(s->at.reader, r, i, w);
            s->steps -= w->n / 8;
        }
        if (k == w->n)
            continue;
        is_written[i] = is_read[k] = true;
        if (!s->previous_defaults)
            compare_field_default(s, (struct misread_field){.read = i, .written = k});
        queue_types(s, r->part[i], w->part[k]);
    }
    if (!s->previous_defaults) {
        pair_moved_fields(s, is_written, is_read, true);
        pair_moved_fields(s, is_written, is_read, false);
        pair_lone_fields(s, is_written, is_read, false);
        pair_lone_fields(s, is_written, is_read, true);
    }
    map_free(&positions);
    mem_free(is_written);
    mem_free(is_read);
}

static void end_meaning_search(struct avro_meaning_search *s)
{
    mem_free(s->queue);
    map_free(&s->seen);
    arena_free(&s->arena);
}

/* Compares all types of the search's schemas, and ends it. True: there is no conflict. */
static bool run_meaning_search(struct avro_meaning_search *s)
{
    s->steps = AVRO_RESOLVE_STEPS;
    queue_types(s, s->at.reader->root, s->at.writer->root);
    for (uint32_t i = 0; i < s->queue_n && s->steps >= 0; i++) {
        s->at.r = s->queue[i].r;
        s->at.w = s->queue[i].w;
        if (s->at.w->kind == AVRO_RECORD)
            compare_records(s);
        else if (s->at.w->kind == AVRO_ENUM)
            compare_enums(s);
        else
            queue_types(s, s->at.r->part[0], s->at.w->part[0]);
    }
    if (s->found && s->steps < 0 && !s->differs)
        s->found->unknown = true;
    end_meaning_search(s);
    return s->steps >= 0 && !s->differs;
}

bool avro_keeps_meaning(const struct avro_schema *reader, const struct avro_schema *writer,
                        struct schema_conflicts *found)
{
    struct avro_meaning_search s = {.at = {.reader = reader, .writer = writer}, .found = found};
    return run_meaning_search(&s);
}

bool avro_changes_enum_default(const struct avro_schema *newer, const struct avro_schema *previous)
{
    struct map none = {0};
    struct avro_meaning_search s = {.at = {.reader = newer, .writer = previous},
                                    .previous_defaults = &none};
    (void)run_meaning_search(&s);
    return s.changes_enum_default;
}

bool avro_keeps_removed_symbols(const struct avro_schema *newer, const struct avro_schema *previous,
                                const struct avro_schema *older, struct schema_conflicts *found)
{
    struct map defaults = {0};
    struct avro_meaning_search before = {.at = {.reader = previous, .writer = older},
                                         .found = found,
                                         .previous_defaults = &defaults,
                                         .is_previous = true};
    struct avro_meaning_search after = {
        .at = {.reader = newer, .writer = older}, .found = found, .previous_defaults = &defaults};
    bool keeps = run_meaning_search(&before) && run_meaning_search(&after);
    map_free(&defaults);
    return keeps;
}

bool avro_find_misread_field(const struct record_pair *in, const struct schema_conflict *conflict,
                             struct misread_field *out)
{
    struct avro_meaning_search s = {.at = *in, .wanted = conflict, .steps = AVRO_RESOLVE_STEPS};
    if (in->r->kind == AVRO_RECORD && in->w->kind == AVRO_RECORD)
        compare_records(&s);
    end_meaning_search(&s);
    *out = s.match;
    return s.has_match;
}
