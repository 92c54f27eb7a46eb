#include "catalogue/editions/origin_json.h"

#include "base/codec.h"

static void put_options(struct json_writer *w, enum behaviour_owner owner, const int *set,
                        bool is_from_earlier)
{
    bool is_shown = is_from_earlier;
    for (enum behaviour b = 0; b < BEHAVIOURS; b++)
        is_shown |= set[b] != BEHAVIOUR_UNSET;
    if (!is_shown)
        return;
    json_name(w, "behaviour");
    json_begin_object(w);
    json_member_cstr(w, "origin", is_from_earlier ? "earlier" : "current");
    for (enum behaviour b = 0; b < BEHAVIOURS; b++) {
        enum behaviour_choice c = behaviour_resolve((enum behaviour_choice)set[b], is_from_earlier);
        if (behaviour_owner(b) == owner)
            json_member_cstr(w, behaviour_name(b), behaviour_word(b, c));
    }
    json_end_object(w);
}

void origin_put_topic(struct json_writer *w, const struct view *v, const struct view_topic *t)
{
    static const int unset[BEHAVIOURS];
    const struct view_topic *parent = view_parent(v, t), *owner = parent ? parent : t;
    if (!t->internal)
        put_options(w, BEHAVIOUR_OF_TOPIC, owner->contract ? owner->contract->behaviour : unset,
                    view_topic_comes_from_earlier(v, owner));
}

void origin_put_webhook(struct json_writer *w, const struct view *v, const struct webhook *hook)
{
    put_options(w, BEHAVIOUR_OF_WEBHOOK, hook->behaviour,
                view_comes_from_earlier(v, ORIGIN_WEBHOOK, hook->name));
}

void origin_put_group(struct json_writer *w, const struct view *v, struct slice group,
                      bool is_from_earlier)
{
    int set[BEHAVIOURS] = {0};
    for (enum behaviour b = 0; b < BEHAVIOURS; b++)
        if (behaviour_owner(b) == BEHAVIOUR_OF_GROUP)
            set[b] = (int)view_group_choice(v, group, b);
    put_options(w, BEHAVIOUR_OF_GROUP, set, is_from_earlier);
}

enum behaviour_choice origin_read(const struct json_doc *response, enum behaviour b)
{
    uint32_t word = json_get(response, json_get(response, 0, "behaviour"), behaviour_name(b));
    bool is_given = json_type(response, word) == JSON_STRING;
    return behaviour_resolve(behaviour_parse(b, is_given ? json_raw(response, word) : SLICE_NULL),
                             false);
}

static bool pin_options(int *set, enum behaviour_owner owner)
{
    bool has_changed = false;
    for (enum behaviour b = 0; b < BEHAVIOURS; b++) {
        if (behaviour_owner(b) != owner || set[b] != BEHAVIOUR_UNSET)
            continue;
        set[b] = BEHAVIOUR_EARLIER;
        has_changed = true;
    }
    return has_changed;
}

bool origin_pin(const struct view *v, struct document *copy)
{
    if (copy->kind == DOCUMENT_TOPIC)
        return view_topic_comes_from_earlier(v, view_topic_by_name(v, copy->name)) &&
               pin_options(copy->topic.behaviour, BEHAVIOUR_OF_TOPIC);
    return copy->kind == DOCUMENT_WEBHOOK &&
           view_comes_from_earlier(v, ORIGIN_WEBHOOK, copy->name) &&
           pin_options(copy->webhook.behaviour, BEHAVIOUR_OF_WEBHOOK);
}

void origin_save_groups(const struct view *v, struct bytes *out)
{
    const char *separator = "\"";
    bytes_add_str(out, ",\"" ORIGIN_SAVED_GROUPS "\":");
    if (view_is_earlier(v) || view_origin_marks(v, ORIGIN_SHARD)->n > 0) {
        bytes_add_str(out, "true");
        return;
    }
    bytes_add_u8(out, '[');
    for (struct map_iter it = {0}; map_next(view_origin_marks(v, ORIGIN_GROUP), &it);) {
        bytes_add_str(out, separator);
        hex_add(out, it.key);
        bytes_add_u8(out, '"');
        separator = ",\"";
    }
    bytes_add_u8(out, ']');
}
