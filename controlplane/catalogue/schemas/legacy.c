#include "catalogue/schemas/legacy.h"

#include "base/mem.h"
#include "catalogue/kinds.h"
#include "catalogue/schemas/subject.h"

enum { CONFLICTS_MAX = 256 };

/* --- where legacy state ends --- */

static int64_t time_after(struct catalogue *c, const char *query, int64_t before_rev)
{
    sqlite3_stmt *st = rows_query(&c->rows, query);
    (void)sqlite3_bind_int64(st, 1, before_rev);
    int64_t time_ms = rows_step(st) ? sqlite3_column_int64(st, 0) : 0;
    (void)sqlite3_finalize(st);
    return time_ms;
}

struct legacy legacy_of_rows(struct catalogue *c)
{
    struct legacy found = {0};
    struct row row;
    if (meta_get(c, meta_name(META_KEY_LEGACY), &row))
        found = (struct legacy){row.cell[META_NUMBER].i,
                                slice_eq_str(row.cell[META_CONTENT].b, LEGACY_DIRECT)};
    if (!meta_get(c, meta_name(META_KEY_LEVEL), &row) || row.cell[META_NUMBER].i > VIEW_LEVEL_THIRD)
        return found;
    found.direct = row.cell[META_NUMBER].i < VIEW_LEVEL_THIRD;
    int64_t rev = found.direct ? INT64_MAX : (int64_t)row.rev;
    int64_t contracts = time_after(c, "SELECT max(time_ms)+1 FROM topic_history WHERE rev<?", rev);
    int64_t versions =
        c->rows.later ? time_after(c, "SELECT max(time_ms)+1 FROM subject_version WHERE rev<?", rev)
                      : 0;
    found.end_ms = contracts > found.end_ms ? contracts : found.end_ms;
    found.end_ms = versions > found.end_ms ? versions : found.end_ms;
    return found;
}

struct legacy view_legacy(const struct view *v)
{
    return ((const struct view_full *)v)->legacy;
}

bool view_version_is_legacy(const struct view *v, const struct view_version *version)
{
    return version->time_ms < view_legacy(v).end_ms;
}

bool view_topic_has_legacy_schema(const struct view *v, const struct view_topic *t)
{
    const struct view_subject *s = view_topic_subject(v, t, false);
    for (size_t i = 0; s != NULL && i < s->versions_n; i++)
        if (s->version[i].since != 0 && !s->version[i].deleted)
            return view_version_is_legacy(v, &s->version[i]);
    return false;
}

/* --- inherited conflicts --- */

static const struct view_version *last_legacy_after(const struct view *v,
                                                    const struct view_version *version)
{
    const struct view_subject *s = version->subject;
    for (size_t i = s->versions_n; i-- > 0 && s->version[i].version > version->version;)
        if (!s->version[i].deleted && view_version_is_legacy(v, &s->version[i]))
            return &s->version[i];
    return NULL;
}

/* The caller frees the items. */
static struct schema_conflicts conflicts_of(const struct legacy_comparison *c,
                                            const struct schema *later)
{
    struct schema_conflicts found = {.item = mem_zalloc(CONFLICTS_MAX, sizeof *found.item),
                                     .cap = CONFLICTS_MAX,
                                     .forward = c->forward};
    bool reads = (c->registry ? schema_registry_reads : schema_reads)(
        c->forward ? c->older : later, c->forward ? later : c->older, &found);
    found.unknown |= found.n > found.cap || (!reads && found.n == 0);
    return found;
}

/* Removes a conflict of the same rule at the same place of the older schema. */
static bool take_same(struct schema_conflicts *from, const struct schema_conflict *wanted)
{
    for (size_t i = 0; i < from->n; i++) {
        const struct schema_conflict *c = &from->item[i];
        if (strcmp(c->rule, wanted->rule) != 0 ||
            (from->forward ? strcmp(c->path, wanted->path)
                           : strcmp(c->other_path, wanted->other_path)) != 0)
            continue;
        from->item[i] = from->item[--from->n];
        return true;
    }
    return false;
}

/* `except` is a rule whose conflicts never count as inherited. */
static bool inherits(const struct view *v, const struct legacy_comparison *c, const char *except)
{
    const struct view_version *last = last_legacy_after(v, c->version);
    enum schema_format format = schema_format_of(c->newer);
    if (last == NULL || last->schema->format != format || c->version->schema->format != format)
        return false;
    struct schema *legacy = view_schema_compile(v, last->schema);
    if (legacy == NULL)
        return false;
    struct schema_conflicts had = conflicts_of(c, legacy), has = conflicts_of(c, c->newer);
    bool all = !had.unknown && !has.unknown;
    for (size_t i = 0; all && i < has.n; i++)
        all = strcmp(has.item[i].rule, except) != 0 && take_same(&had, &has.item[i]);
    mem_free(had.item);
    mem_free(has.item);
    schema_unref(legacy);
    return all;
}

bool legacy_inherits(const struct view *v, const struct legacy_comparison *c)
{
    return inherits(v, c, "");
}

/* Release 0.2.0 compared Avro as a registry does, the types of Protobuf fields, and JSON Schema by
 * the current rules. */
bool legacy_excuses(const struct view *v, const struct legacy_comparison *c)
{
    enum schema_format format = schema_format_of(c->newer);
    if (format == SCHEMA_PROTOBUF)
        return inherits(v, c, "type");
    return format == SCHEMA_AVRO && inherits(v, c, "") &&
           schema_registry_reads(c->forward ? c->older : c->newer, c->forward ? c->newer : c->older,
                                 NULL);
}
