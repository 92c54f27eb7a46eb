/* Helpers for editing a subject's rows, shared by the decisions about subjects. */
#include "decide/schemas/subject_plan.h"

static bool is_printable(struct slice s)
{
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] < 0x20 || s.p[i] == 0x7f)
            return false;
    return true;
}

bool subject_name_ok(struct slice context, struct slice name)
{
    return context.n + name.n <= CATALOGUE_SUBJECT_NAME_MAX_BYTES && is_printable(name) &&
           is_printable(context) && !(context.n && memchr(context.p, ':', context.n));
}

struct subject_edit subject_open(struct plan *p, struct slice context, struct slice name)
{
    const struct view_subject *is = view_subject_by_name(p->v, context, name);
    const struct leaf_subject *leaf = (const struct leaf_subject *)is;
    struct subject_edit s = {.is = is, .row = row_new(TABLE_SUBJECT)};
    s.row.cell[SUBJECT_KEY].b = subject_key(context, name, &p->arena);
    s.row.cell[SUBJECT_LAST].i = leaf ? leaf->last : 0;
    s.row.cell[SUBJECT_LEVEL].i = is ? is->level : -1;
    s.row.cell[SUBJECT_MODE_CELL].i = is ? is->mode : SUBJECT_UNSET;
    s.row.cell[SUBJECT_SETTINGS].b = is && is->config.n ? is->config : SLICE_LIT("");
    return s;
}

/* A subject with neither versions nor settings is removed. */
void subject_close(struct plan *p, struct subject_edit *s, size_t versions_n)
{
    const struct cell *c = s->row.cell;
    uint64_t rev = s->is ? s->is->rev : 0;
    bool is_set = c[SUBJECT_LEVEL].i >= 0 || c[SUBJECT_MODE_CELL].i || c[SUBJECT_SETTINGS].b.n;
    if (versions_n || is_set)
        facts_put(&p->facts, &s->row, rev);
    else if (s->is)
        facts_delete(&p->facts, &s->row, rev);
}

struct row version_row(const struct subject_edit *s, const struct view_version *v)
{
    struct row r = row_new(TABLE_VERSION);
    r.cell[VERSION_SUBJECT].b = s->row.cell[SUBJECT_KEY].b;
    r.cell[VERSION_NUMBER].i = v->version;
    r.cell[VERSION_SCHEMA].i = v->schema->id;
    r.cell[VERSION_SINCE].i = v->since | (v->shares_references ? VERSION_SHARES_REFERENCES : 0);
    r.cell[VERSION_DELETED].i = v->deleted;
    r.cell[VERSION_TIME].i = v->time_ms;
    return r;
}

void version_set_since(struct row *version, int32_t since)
{
    int64_t *cell = &version->cell[VERSION_SINCE].i;
    *cell = (*cell & VERSION_SHARES_REFERENCES) | since;
}

void version_share_references(struct row *version)
{
    version->cell[VERSION_SINCE].i |= VERSION_SHARES_REFERENCES;
}

bool schema_let_go(struct plan *p, const struct view_schema *s, const struct view_subject *of,
                   int32_t version)
{
    const struct view_version *use;
    for (size_t i = 0; (use = view_schema_use(p->v, s, i)) != NULL; i++)
        if (use->subject != of || (version && use->version != version))
            return false;
    const struct leaf_schema *leaf = (const struct leaf_schema *)s;
    struct row r = row_new(TABLE_SCHEMA);
    r.cell[SCHEMA_CONTEXT].b = s->context;
    r.cell[SCHEMA_ID].i = s->id;
    r.cell[SCHEMA_IDENTITY].b = slice_of(leaf->identity, sizeof leaf->identity);
    r.cell[SCHEMA_GUID].b = slice_of(s->guid, sizeof s->guid);
    r.cell[SCHEMA_FORMAT].i = s->format;
    facts_put(&p->facts, &r, leaf->rev);
    return true;
}
