#include "decide/restoring_masks.h"

#include "base/codec.h"
#include "catalogue/mask_summary.h"
#include "catalogue/view_personal.h"
#include "policy/personal.h"

static const char *deleted_mask_name(struct plan *p, struct slice topic_id)
{
    struct bytes name = {0};
    bytes_add_str(&name, meta_name(META_KEY_DELETED_MASK));
    hex_add(&name, topic_id);
    const char *copy = arena_strdup(&p->arena, bytes_slice(&name));
    bytes_free(&name);
    return copy;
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

/* The summary of the mask with which this name was last deleted, or SLICE_NULL. */
static struct slice deleted_mask_of(struct plan *p, struct slice name)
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
    view_mask_close(mask);
    return field.p ? arena_printf(&x->p->arena,
                                  "%.*s is masked in the backup, but would not be here: first "
                                  "apply a contract that masks it to %.*s",
                                  SLICE_FMT(field), SLICE_FMT(origin ? origin->name : name))
                   : NULL;
}

/* `d` is the saved contract of the topic `name`, or NULL. */
static const char *compare_with_deleted(struct plan *p, struct slice summary, struct slice name,
                                        const struct document *d)
{
    struct document_errors errors = {0};
    struct schema *schema = NULL;
    struct view_mask *mask = NULL;
    if (d && contract_masks(&d->topic) && document_compile(d, &schema, &errors) == 0)
        mask = view_mask_proposed(p->v, NULL, &d->topic, schema);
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
    return !summary.p || mask_summary_precedes(summary, c[TOPIC_CREATED].i, c[TOPIC_UPDATED].i)
               ? NULL
               : compare_with_deleted(x->p, summary, c[TOPIC_NAME].b, d);
}
