/* Exports the schema registry as JSON for backups, including the IDs that stored records refer
 * to. */
#include "base/codec.h"
#include "catalogue/schemas/subject.h"

const char *const subject_modes[] = {"UNSET",  "READWRITE", "READONLY", "READONLY_OVERRIDE",
                                     "IMPORT", "FORWARD"};

static void put_hex(struct json_writer *w, const char *name, const uint8_t *p, size_t n)
{
    struct bytes hex = {0};
    hex_add(&hex, slice_of(p, n));
    json_name(w, name);
    json_put_string(w, bytes_slice(&hex));
    bytes_free(&hex);
}

static void put_object(struct json_writer *w, const char *name, struct slice json)
{
    if (json.n == 0)
        return;
    json_name(w, name);
    json_put_raw(w, json);
}

static void put_references(struct json_writer *w, const struct view_reference *refs, size_t n)
{
    if (n == 0)
        return;
    json_name(w, "references");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++) {
        json_begin_object(w);
        json_member_text(w, "name", refs[i].name);
        json_member_text(w, "subject", refs[i].subject);
        json_member_int(w, "version", refs[i].version);
        json_end_object(w);
    }
    json_end_array(w);
}

static void put_schema(struct json_writer *w, const struct leaf_schema *s, struct arena *a)
{
    struct slice text = text_unpack(&s->text, a);
    json_member_int(w, "id", s->v.id);
    put_hex(w, "guid", s->v.guid, sizeof s->v.guid);
    json_member_cstr(w, "format", schema_format_name(s->v.format));
    if (s->is_value)
        put_object(w, "value", text);
    else
        json_member_text(w, "schema", text);
    put_references(w, s->v.reference, s->v.references_n);
    put_object(w, "metadata", s->v.metadata);
    put_object(w, "rules", s->v.rules);
}

static void put_subject(struct json_writer *w, const struct view *view,
                        const struct view_subject *s, struct arena *a)
{
    json_begin_object(w);
    json_name(w, "context");
    json_put_string(w, s->context);
    json_name(w, "subject");
    json_put_string(w, s->name);
    json_member_int(w, "last", ((const struct leaf_subject *)s)->last);
    if (s->level >= 0)
        json_member_cstr(w, "level", schema_level_name((enum schema_level)s->level));
    if (s->mode)
        json_member_cstr(w, "mode", subject_modes[s->mode]);
    put_object(w, "config", s->config);
    json_name(w, "versions");
    json_begin_array(w);
    for (size_t i = 0; i < s->versions_n; i++) {
        const struct view_version *v = &s->version[i];
        json_begin_object(w);
        json_member_int(w, "version", v->version);
        if (v->since)
            json_member_int(w, "since", v->since);
        if (v->deleted)
            json_member_bool(w, "deleted", true);
        if (v->shares_references)
            json_member_bool(w, "shares_references", true);
        json_member_int(w, "time_ms", v->time_ms);
        json_member_bool(w, "legacy", view_version_is_legacy(view, v));
        put_schema(w, (const struct leaf_schema *)v->schema, a);
        json_end_object(w);
        arena_reset(a);
    }
    json_end_array(w);
    json_end_object(w);
}

/* Schemas that no version uses any more keep their IDs. */
static void put_numbers(struct json_writer *w, const struct sorted *schemas)
{
    json_name(w, "schema_numbers");
    json_begin_array(w);
    for (size_t i = 0; i < schemas->n; i++) {
        const struct leaf_schema *s = sorted_at(schemas, i);
        if (s->text.n)
            continue;
        json_begin_object(w);
        json_name(w, "context");
        json_put_string(w, s->v.context);
        json_member_int(w, "id", s->v.id);
        json_member_cstr(w, "format", schema_format_name(s->v.format));
        put_hex(w, "guid", s->v.guid, sizeof s->v.guid);
        put_hex(w, "identity", s->identity, sizeof s->identity);
        json_end_object(w);
    }
    json_end_array(w);
}

static void put_proposal(struct json_writer *w, const struct leaf_proposal *l, struct arena *a)
{
    const struct view_proposal *p = &l->v;
    json_begin_object(w);
    json_member_int(w, "id", p->id);
    json_member_text(w, "topic", p->topic);
    json_member_bool(w, "key", p->is_key);
    json_member_cstr(w, "format", schema_format_name(p->format));
    json_member_text(w, "schema", text_unpack(&l->text, a));
    put_references(w, p->reference, p->references_n);
    put_object(w, "metadata", p->metadata);
    put_object(w, "rules", p->rules);
    json_name(w, "principal");
    json_put_string(w, p->principal);
    json_name(w, "client");
    json_put_string(w, p->client);
    json_member_int(w, "first_ms", p->first_ms);
    json_member_int(w, "last_ms", p->last_ms);
    json_member_int(w, "times", p->times);
    json_end_object(w);
    arena_reset(a);
}

void subjects_export(const struct view *v, struct json_writer *w)
{
    const struct part_subjects *part = subjects_of(v);
    struct arena a;
    if (part->schemas.n + part->subjects.n + part->proposals.n == 0)
        return;
    arena_init(&a, 0);
    json_name(w, "subjects");
    json_begin_array(w);
    for (size_t i = 0; i < part->subjects.n; i++)
        put_subject(w, v, sorted_at(&part->subjects, i), &a);
    json_end_array(w);
    put_numbers(w, &part->schemas);
    json_name(w, "proposals");
    json_begin_array(w);
    for (size_t i = 0; i < part->proposals.n; i++)
        put_proposal(w, sorted_at(&part->proposals, i), &a);
    json_end_array(w);
    arena_free(&a);
}
