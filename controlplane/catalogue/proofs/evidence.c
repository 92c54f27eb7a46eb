#include "catalogue/proofs/evidence.h"

#include "base/codec.h"
#include "catalogue/internal.h"
#include "catalogue/proofs/rule_history.h"
#include "catalogue/schemas/subjects.h"

enum { EVIDENCE_SCHEMAS_TRIED_MAX = 64 };

struct row evidence_restored_key_row(struct slice kid, struct arena *a)
{
    const char *name = arena_printf(a, "%s%.*s", meta_name(META_KEY_RESTORED_KEY), SLICE_FMT(kid));
    return meta_row_named(name, 0, SLICE_LIT(""));
}

static void put_key(struct catalogue *c, struct json_writer *w, const struct row *r)
{
    struct row saved = evidence_restored_key_row(r->cell[KEY_KID].b, &c->scratch);
    struct bytes text = {0};
    base64url_add(&text, r->cell[KEY_PUBLIC].b);
    json_begin_object(w);
    json_member_text(w, "producer", r->cell[KEY_PRODUCER].b);
    json_member_text(w, "id", r->cell[KEY_ID].b);
    json_member_text(w, "public_key", bytes_slice(&text));
    json_member_time_if(w, "not_before", r->cell[KEY_NOT_BEFORE].i != 0, r->cell[KEY_NOT_BEFORE].i);
    json_member_time_if(w, "not_after", r->cell[KEY_NOT_AFTER].i != 0, r->cell[KEY_NOT_AFTER].i);
    json_member_time_if(w, "revoked_at", r->cell[KEY_REVOKED_AT].i != 0, r->cell[KEY_REVOKED_AT].i);
    json_member_text(w, "reason", r->cell[KEY_REASON].b);
    if (rows_get(&c->rows, &saved, &c->scratch))
        json_member_time(w, "saved_at", saved.cell[META_NUMBER].i);
    json_member_int(w, "catalogue_version", (int64_t)r->rev);
    json_end_object(w);
    bytes_free(&text);
}

void catalogue_evidence(struct catalogue *c, struct slice topic, struct slice kid, bool is_current,
                        struct bytes *out)
{
    struct bytes history = {0};
    struct json_writer w;
    struct row key = row_new(TABLE_KEY);
    key.cell[KEY_KID].b = kid;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name(&w, "key");
    if (kid.n > 0 && rows_get(&c->rows, &key, &c->scratch))
        put_key(c, &w, &key);
    else
        json_put_null(&w);
    if (!site_role_leads(cat_view(c)->site.status.role))
        json_member_bool(&w, "standby", true);
    if (!is_current)
        json_member_bool(&w, "unconfirmed", true);
    rule_history_write(c, topic, &w);
    arena_reset(&c->scratch);
    json_name(&w, "history");
    json_begin_array(&w);
    if (catalogue_topic_history(c, topic, &history, NULL) == 0 && history.n > 0)
        json_put_raw(&w, bytes_slice(&history));
    json_end_array(&w);
    json_end_object(&w);
    bytes_free(&history);
}

/* ---- the record's schema ---- */

static const struct view_version *evidence_named(const struct view_subject *s,
                                                 const struct frame_name *name)
{
    for (size_t i = 0; s != NULL && i < s->versions_n; i++) {
        const struct view_schema *its = s->version[i].schema;
        if (name->id != 0 ? its->id == name->id
                          : memcmp(its->guid, name->guid, sizeof name->guid) == 0)
            return &s->version[i];
    }
    return NULL;
}

static const struct view_version *
evidence_of_frame(const struct view *v, const struct view_topic *t, const struct frame *frame)
{
    const struct view_version *version =
        evidence_named(view_topic_subject(v, t, false), &frame->name);
    return version ? version : evidence_named(view_topic_writers(v, t, false), &frame->name);
}

static bool evidence_is_valid(const struct view *v, const struct view_topic *t,
                              const struct view_version *version, struct frame frame)
{
    struct schema *schema;
    (void)view_topic_takes(v, t, false, version->schema, &schema);
    struct schema_scratch *scratch = schema_scratch_new();
    bool is_valid =
        schema != NULL && schema_validate_indexed(schema, t->contract->type, frame_index(&frame),
                                                  &frame.payload, scratch, NULL) == SCHEMA_VALID;
    schema_scratch_free(scratch);
    return is_valid;
}

/* The last schema header decides, but release 0.6.0 stored records by their first. */
static const struct view_version *evidence_framed(const struct view *v, const struct view_topic *t,
                                                  enum framing framing,
                                                  const struct judge_record *r)
{
    struct slice last = judge_frame_header(r, false), first = schema_header_first(r, false);
    const struct view_version *version = NULL;
    struct frame frame;
    if (frame_choose(framing, last, r->value, &frame) == framing)
        version = evidence_of_frame(v, t, &frame);
    if (framing != FRAMING_HEADER || slice_eq(first, last) ||
        (version != NULL && evidence_is_valid(v, t, version, frame)) ||
        frame_choose(framing, first, r->value, &frame) != framing)
        return version;
    const struct view_version *by_first = evidence_of_frame(v, t, &frame);
    return by_first != NULL && evidence_is_valid(v, t, by_first, frame) ? by_first : version;
}

/* The newest version of the record's time that accepts the value, or else the oldest later one. */
static const struct view_version *
evidence_accepting(const struct view *v, const struct view_topic *t, const struct judge_record *r)
{
    const struct view_subject *s = view_topic_subject(v, t, false);
    const struct view_version *found = NULL;
    if (s == NULL || s->versions_n < 2)
        return NULL;
    struct schema_scratch *scratch = schema_scratch_new();
    for (size_t i = 1; i <= s->versions_n && i <= EVIDENCE_SCHEMAS_TRIED_MAX &&
                       (found == NULL || found->time_ms > r->timestamp_ms);
         i++) {
        const struct view_version *version = &s->version[s->versions_n - i];
        struct slice value = r->value;
        struct schema *schema;
        (void)view_topic_takes(v, t, false, version->schema, &schema);
        if (schema != NULL && schema_validate_indexed(schema, t->contract->type, NULL, &value,
                                                      scratch, NULL) == SCHEMA_VALID)
            found = version;
    }
    schema_scratch_free(scratch);
    return found;
}

static void evidence_put_schema(const struct view *v, const struct view_version *version,
                                struct json_writer *w)
{
    const struct view_schema *s = version->schema;
    struct schema_reference *refs;
    size_t n, missing;
    struct arena a;
    arena_init(&a, 0);
    if (!view_references(v, s->context, s->reference, s->references_n, &a, &refs, &n, &missing))
        n = 0;
    json_begin_object(w);
    json_member_int(w, "id", s->id);
    json_member_text(w, "subject", version->subject->name);
    json_member_int(w, "version", version->version);
    json_member_int(w, "registered_ms", version->time_ms);
    json_member_cstr(w, "format", schema_format_name(s->format));
    json_member_text(w, "text", view_schema_text(s, &a));
    json_name(w, "references");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++) {
        json_begin_object(w);
        json_member_text(w, "name", refs[i].name);
        json_member_text(w, "text", refs[i].text);
        json_end_object(w);
    }
    json_end_array(w);
    json_end_object(w);
    arena_free(&a);
}

void view_put_record_schema(const struct view *v, const struct view_topic *t, enum framing framing,
                            const struct judge_record *r, const char *member, struct json_writer *w)
{
    if (t == NULL || t->contract == NULL || r->value.p == NULL)
        return;
    const struct view_version *version =
        framing == FRAMING_NONE ? evidence_accepting(v, t, r) : evidence_framed(v, t, framing, r);
    if (version == NULL)
        return;
    json_name(w, member);
    evidence_put_schema(v, version, w);
}
