#include "decide/restore/restore.h"

#include "base/codec.h"
#include "catalogue/masks/mask_summary.h"
#include "catalogue/masks/view_personal.h"
#include "decide/masks/decide_pseudonyms.h"
#include "policy/kept_list.h"
#include "policy/masks/personal.h"
#include "policy/masks/undeclared.h"

static const char *deleted_mask_name(struct plan *p, struct slice topic_id)
{
    struct bytes name = {0};
    bytes_add_str(&name, meta_name(META_KEY_DELETED_MASK));
    hex_add(&name, topic_id);
    const char *copy = arena_strdup(&p->arena, bytes_slice(&name));
    bytes_free(&name);
    return copy;
}

struct row deleted_mask_key(struct plan *p, const struct view_topic *t)
{
    return meta_row_named(deleted_mask_name(p, slice_of(t->id.bytes, sizeof t->id.bytes)), 0,
                          SLICE_NULL);
}

void deleted_mask_put(struct plan *p, const struct view_topic *t)
{
    if (!contract_masks(t->contract))
        return;
    const char *name = deleted_mask_name(p, slice_of(t->id.bytes, sizeof t->id.bytes));
    struct bytes summary = {0};
    struct row r;
    if (meta_get(p->c, name, &r))
        return; /* since the start of its grace period */
    mask_summary_write(p->v, t, &summary);
    r = meta_row_named(name, 0, bytes_slice(&summary));
    facts_put_any(&p->facts, &r);
    bytes_free(&summary);
}

void deleted_mask_forget(struct plan *p, struct slice topic_id)
{
    struct row r;
    if (meta_get(p->c, deleted_mask_name(p, topic_id), &r))
        facts_delete_any(&p->facts, &r);
}

struct slice deleted_mask_of(struct plan *p, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(p->v, name);
    struct row r;
    return t && t->deleted &&
                   meta_get(p->c, deleted_mask_name(p, slice_of(t->id.bytes, sizeof t->id.bytes)),
                            &r)
               ? arena_copy(&p->arena, r.cell[META_CONTENT].b)
               : SLICE_NULL;
}

/* The summary of the mask that the unit's records had in the backup, or SLICE_NULL. */
static struct slice saved_mask_of(struct restoring *x)
{
    uint32_t i = json_get(x->doc, x->unit, "mask");
    if (json_type(x->doc, i) != JSON_STRING)
        return SLICE_NULL;
    struct slice text = json_raw(x->doc, i);
    uint8_t *summary = arena_alloc(&x->p->arena, text.n + 1);
    size_t n = 0;
    return slice_of(summary, hex_get(text, summary, text.n, &n) ? n : 0);
}

/* The contract that masked the unit's records in the backup, with its earlier schemas. */
struct saved_schemas {
    struct document *newest;                           /* owned */
    struct schema *version[CATALOGUE_HISTORY_MAX + 1]; /* references, the oldest first */
    size_t n;
    struct slice digest; /* of the last version */
    bool has_framed, has_unframed;
};

/* A contract that cannot be read any more is left out, as it is from a restored history. */
static bool add_saved_contract(struct restoring *x, struct saved_schemas *s, struct slice name,
                               struct slice skeleton, struct slice schema, struct slice examples)
{
    const char *why;
    struct slice text;
    struct document_errors errors = {0};
    struct document *d = restoring_read_contract(x, name, skeleton, schema, examples, &text, &why);
    bool is_repeated = s->n > 0 && slice_eq(schema, s->digest);
    bool is_usable = d && (is_repeated || document_compile(d, &s->version[s->n], &errors) == 0);
    document_errors_free(&errors);
    if (!is_usable) {
        document_free(d);
        return false;
    }
    s->n += !is_repeated;
    s->digest = schema;
    *(d->topic.value.framing == FRAMING_NONE ? &s->has_unframed : &s->has_framed) = true;
    document_free(s->newest);
    s->newest = d;
    return true;
}

static bool read_saved_schemas(struct restoring *x, struct saved_schemas *s)
{
    const struct json_doc *d = x->doc;
    uint32_t parent = json_get(d, x->unit, "masked_by");
    uint32_t unit = json_type(d, parent) == JSON_OBJECT ? parent : x->unit;
    uint32_t list = json_get(d, unit, table_of(TABLE_HISTORY)->name);
    struct row topic, r;
    if (!saved_row_read(d, json_get(d, unit, "row"), TABLE_TOPIC, &x->p->arena, &topic) ||
        json_type(d, list) != JSON_ARRAY || d->node[list].count > CATALOGUE_HISTORY_MAX)
        return false;
    const struct cell *c = topic.cell;
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i))
        if (saved_row_read(d, i, TABLE_HISTORY, &x->p->arena, &r))
            (void)add_saved_contract(x, s, c[TOPIC_NAME].b, r.cell[HISTORY_DOCUMENT].b,
                                     r.cell[HISTORY_SCHEMA].b, r.cell[HISTORY_EXAMPLES].b);
    return add_saved_contract(x, s, c[TOPIC_NAME].b, c[TOPIC_DOCUMENT].b, c[TOPIC_SCHEMA].b,
                              c[TOPIC_EXAMPLES].b);
}

/* Returns a field of the topic that would show what the saved mask hid, or SLICE_NULL. */
static struct slice shown_by_contract(struct arena *a, const struct saved_schemas *s,
                                      const struct contract *k, const struct schema_mask *now)
{
    enum schema_format format = k->value.format;
    bool is_framed = k->value.framing != FRAMING_NONE;
    bool may_move = format == s->newest->topic.value.format && (s->has_unframed || !is_framed) &&
                    (format == SCHEMA_AVRO || format == SCHEMA_PROTOBUF);
    struct schema_mask *was = view_mask_of_versions(&s->newest->topic, false, s->version, s->n);
    struct slice field = SLICE_NULL;
    /* Avro would read a frame as its first fields. */
    bool is_shifted = may_move && format == SCHEMA_AVRO && s->has_framed && !is_framed &&
                      schema_mask_has_marks(was);
    bool is_known = !is_shifted && schema_mask_find_shown_keys(was, now, a, &field) &&
                    (field.p || schema_mask_find_shown(was, now, a, &field)) &&
                    (field.p || !may_move || schema_mask_find_moved(was, now, a, &field));
    schema_mask_free(was);
    return is_known ? field : SLICE_LIT("");
}

/* Returns a place outside the value that `saved` hides as undeclared and `k` may show, or NULL. */
static const char *shown_undeclared(struct arena *a, const struct contract *saved,
                                    const struct contract *k)
{
    struct slice header = contract_find_shown_header(saved, k);
    if (header.p)
        return arena_printf(a, "header:%.*s", SLICE_FMT(header));
    if (contract_hides_undeclared(saved) && contract_keeps_undeclared(k))
        return "undeclared headers";
    bool has_same_key =
        contract_limits_key(k) && slice_eq(saved->key.schema_text, k->key.schema_text);
    return contract_limits_key(saved) && !has_same_key && !personal_marks_key(&k->personal) ? "key"
                                                                                            : NULL;
}

/* A summary has only the names of hidden fields. That is not enough if the topic declares further
 * ones, or encodes them differently, because it does not get the saved versions of the schema. */
static const char *compare_schemas(struct restoring *x, const struct view_topic *origin,
                                   const struct view_mask *mask)
{
    struct saved_schemas s = {0};
    struct slice field =
        read_saved_schemas(x, &s)
            ? shown_by_contract(&x->p->arena, &s, origin->contract, view_mask_schema(mask))
            : SLICE_LIT("");
    const char *place =
        s.newest ? shown_undeclared(&x->p->arena, &s.newest->topic, origin->contract) : NULL;
    for (size_t i = 0; i < s.n; i++)
        schema_unref(s.version[i]);
    document_free(s.newest);
    if (place)
        field = slice_str(place);
    else if (!field.p || schema_mask_covers(view_mask_schema(mask), SLICE_LIT("")))
        return NULL;
    return arena_printf(&x->p->arena,
                        "under the contract that %.*s has here, %.*s could show data that is "
                        "masked in the backup: first mask it, or delete the topic to restore the "
                        "saved contract too",
                        SLICE_FMT(origin->name), SLICE_FMT(personal_field_name(field)));
}

/* `origin` is the topic whose contract would apply to the records, or NULL. */
static const char *compare_with_saved(struct restoring *x, const struct view_topic *origin,
                                      struct slice name)
{
    struct slice summary = saved_mask_of(x);
    if (!summary.p ||
        (origin && mask_summary_precedes(summary, origin->created_ms, origin->updated_ms)))
        return NULL;
    struct view_mask *mask =
        origin && contract_masks(origin->contract) ? view_mask_open(x->p->v, origin) : NULL;
    struct slice field = mask_summary_revealed(summary, mask, false);
    const char *why = mask && !field.p ? compare_schemas(x, origin, mask) : NULL;
    view_mask_close(mask);
    return field.p ? arena_printf(&x->p->arena,
                                  "%.*s is masked in the backup, but would not be here: first "
                                  "apply a contract that masks it to %.*s",
                                  SLICE_FMT(field), SLICE_FMT(origin ? origin->name : name))
                   : why;
}

/* `d` is the saved contract of the topic `name`, or NULL. */
static const char *compare_with_deleted(struct plan *p, struct slice summary, struct slice name,
                                        const struct document *d)
{
    struct document_errors errors = {0};
    struct schema *schema = NULL;
    struct view_mask *mask = NULL;
    if (d && contract_masks(&d->topic) && document_compile(d, &schema, &errors) == 0)
        mask = view_mask_as_written(p->v, NULL, &d->topic, schema);
    struct slice field = mask_summary_revealed(
        summary, mask,
        d && (d->topic.value.format == SCHEMA_AVRO || d->topic.value.format == SCHEMA_PROTOBUF));
    view_mask_close(mask);
    schema_unref(schema);
    document_errors_free(&errors);
    return field.p ? arena_printf(&p->arena,
                                  "%.*s was masked when %.*s was deleted, but would not be now: "
                                  "first apply the contract that this topic should have",
                                  SLICE_FMT(field), SLICE_FMT(name))
                   : NULL;
}

const char *restoring_mask_existing(struct restoring *x, struct slice name)
{
    const struct view *v = x->p->v;
    return compare_with_saved(x, view_contract_origin(v, view_topic_live(v, name)), name);
}

/* A derived topic is masked by the contract of its parent. */
static const char *check_derived(struct restoring *x, struct slice parent)
{
    const struct view_topic *of = view_topic_live(x->p->v, parent);
    if (!of && (map_get(&x->parents, parent) || x->p->r->dry_run))
        return NULL;
    struct slice summary = deleted_mask_of(x->p, parent);
    return summary.p ? compare_with_deleted(x->p, summary, parent, NULL)
                     : compare_with_saved(x, view_contract_origin(x->p->v, of), parent);
}

const char *restoring_mask_new(struct restoring *x, const struct row *saved,
                               const struct document *d)
{
    const struct cell *c = saved->cell;
    struct ladder_name derived = {0};
    if (!d && c[TOPIC_SCHEMA_ID].i != 0)
        (void)topic_kind_parse(c[TOPIC_NAME].b, c[TOPIC_SCHEMA_ID].i, &derived);
    if (derived.topic.p)
        return check_derived(x, derived.topic);
    struct slice summary = deleted_mask_of(x->p, c[TOPIC_NAME].b);
    const char *why =
        !summary.p || mask_summary_precedes(summary, c[TOPIC_CREATED].i, c[TOPIC_UPDATED].i)
            ? NULL
            : compare_with_deleted(x->p, summary, c[TOPIC_NAME].b, d);
    if (!why && d)
        pseudonyms_provide_secret(x->p, &d->topic);
    return why;
}
