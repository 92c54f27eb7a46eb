/* Finds the object store of a topic, and the topic of an object store. */
#include "catalogue/internal.h"

const struct view_topic *view_object_store(const struct view *v, const struct view_topic *t)
{
    const struct slice name = view_topic_name(t), suffix = SLICE_LIT(ATTACHMENT_STORE_SUFFIX);
    uint8_t text[LADDER_NAME_SIZE];
    if (!t->contract || name.n + suffix.n > sizeof text)
        return NULL;
    memcpy(text, name.p, name.n);
    memcpy(text + name.n, suffix.p, suffix.n);
    struct slice wanted = slice_of(text, name.n + suffix.n);
    const struct view_topic *store =
        t->kept_until_ms ? view_topic_kept(v, wanted) : view_topic_live(v, wanted);
    return store && view_is_object_store(store) ? store : NULL;
}

const struct view_topic *view_object_owner(const struct view *v, struct slice name)
{
    struct slice of;
    const struct view_topic *t = attachment_store_name(name, &of) ? view_topic_live(v, name) : NULL;
    t = t && view_is_object_store(t) ? view_topic_live(v, of) : NULL;
    return t && t->contract ? t : NULL;
}

const struct view_topic *view_attachments_of(const struct view *v, const struct view_topic *t)
{
    struct ladder_name l;
    if (view_is_ladder(t))
        t = view_ladder_origin(v, t->name, &l);
    return t && attachments_are_stored(t->contract) ? t : NULL;
}
