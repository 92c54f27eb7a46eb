/* A client's schema must not weaken a topic's mask, and the topic must not lose a tag of it. */
#include "registry/internal.h"

#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"

/* The topic whose values the subject describes, if it masks by tags; else NULL. */
static const struct view_topic *topic_masking_by_tags(const struct registry_ctx *x,
                                                      struct registry_name name)
{
    bool is_key = false;
    const struct view_topic *t = view_subject_topic(x->view, name.context, name.name, &is_key);
    return t && !is_key && contract_masks(t->contract) && t->contract->personal.tags.n > 0 ? t
                                                                                           : NULL;
}

struct tag_comparison {
    const struct schema_mask *client, *version, *topic;
    bool adds_tag;
};

static void compare_tagged_field(void *arg, const struct schema_mask_field *f)
{
    struct tag_comparison *c = arg;
    c->adds_tag |= f->is_tagged && !schema_mask_also_hides(c->version, c->client, f->pointer) &&
                   !schema_mask_also_hides(c->topic, c->client, f->pointer);
}

bool registry_adds_tags(struct registry_ctx *x, const struct view_subject *s,
                        const struct schema *client, const struct view_version *v)
{
    const struct view_topic *t =
        s && v ? topic_masking_by_tags(
                     x, (struct registry_name){.context = s->context, .name = s->name})
               : NULL;
    struct schema *known = t ? view_schema_compile(x->view, v->schema) : NULL;
    if (!known)
        return false;
    struct schema *shared = (struct schema *)(uintptr_t)client; /* only its references change */
    struct view_mask *of_client = view_mask_proposed(x->view, NULL, t->contract, shared);
    struct view_mask *of_version = view_mask_proposed(x->view, NULL, t->contract, known);
    struct view_mask *of_topic = view_mask_open(x->view, t);
    struct tag_comparison c = {.client = view_mask_schema(of_client),
                               .version = view_mask_schema(of_version),
                               .topic = view_mask_schema(of_topic)};
    bool is_complete = schema_mask_fields(c.client, compare_tagged_field, &c);
    view_mask_close(of_topic);
    view_mask_close(of_version);
    view_mask_close(of_client);
    schema_unref(known);
    return c.adds_tag || !is_complete;
}

bool registry_widens_mask(struct registry_ctx *x, const struct view_topic *t, bool is_key,
                          const struct schema *client)
{
    if (!contract_masks(t->contract))
        return false;
    struct schema *shared = (struct schema *)(uintptr_t)client; /* only its references change */
    struct view_mask *mask = view_mask_open(x->view, t);
    bool widens = view_mask_widens_with_writer(mask, is_key, shared);
    view_mask_close(mask);
    return widens;
}

bool registry_check_metadata_tags(struct registry_ctx *x, struct registry_name name,
                                  const struct registration *r)
{
    const struct view_topic *t = topic_masking_by_tags(x, name);
    struct slice path =
        t ? personal_path_in_metadata(&t->contract->personal, r->metadata, x->arena) : SLICE_NULL;
    if (path.p)
        registry_fail(x, NOT_PERMITTED,
                      "The topic %.*s masks fields by their tags, but the tag of %.*s is in "
                      "metadata.tags, where it hides nothing. Move it into the schema's text, as "
                      "confluent:tags or confluent.field_meta",
                      SLICE_FMT(t->name), SLICE_FMT(path));
    return !path.p;
}
