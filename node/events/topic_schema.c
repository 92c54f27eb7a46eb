#include "events/topic_schema.h"

static bool has_schema(const struct view_subject *subject, const struct view_schema *s)
{
    for (size_t i = 0; subject != NULL && i < subject->versions_n; i++)
        if (subject->version[i].schema == s)
            return true;
    return false;
}

bool topic_may_use_schema(const struct view *v, const struct view_topic *t,
                          const struct view_schema *s)
{
    for (int is_key = 0; is_key < 2 && v->access != NULL && t != NULL; is_key++)
        if (has_schema(view_topic_subject(v, t, is_key), s) ||
            has_schema(view_topic_writers(v, t, is_key), s))
            return true;
    return v->access == NULL;
}

const struct view_schema *topic_find_schema(const struct view *v, const struct view_topic *t,
                                            const struct frame_name *name)
{
    const struct view_schema *s = name->id ? view_schema_by_id(v, SLICE_LIT(""), name->id)
                                           : view_schema_by_guid(v, name->guid, 0);
    return s != NULL && topic_may_use_schema(v, t, s) ? s : NULL;
}

bool topic_has_key_schema(const struct view *v, const struct view_topic *t,
                          const struct view_schema *s)
{
    return has_schema(view_topic_subject(v, t, true), s) ||
           has_schema(view_topic_writers(v, t, true), s);
}
