/* What a topic is, and how derived topics and their parents find each other. */
#include "catalogue/internal.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/quarantine.h"

enum topic_kind topic_kind_parse(struct slice name, int64_t mark, struct ladder_name *parent)
{
    *parent = (struct ladder_name){0};
    if (mark >= 0)
        return view_name_internal(name) ? TOPIC_INTERNAL : TOPIC_PLAIN;
    if (mark == VIEW_QUARANTINE_SCHEMA_ID) {
        (void)quarantine_name(name, &parent->topic);
        return TOPIC_QUARANTINE;
    }
    if (mark == VIEW_OBJECT_STORE_SCHEMA_ID) {
        (void)attachment_store_name(name, &parent->topic);
        return TOPIC_OBJECT_STORE;
    }
    struct ladder_name l;
    if (derived_name_parse(name, &l) && mark == VIEW_LADDER_SCHEMA_ID - l.rung)
        *parent = l;
    return mark == VIEW_LADDER_SCHEMA_ID ? TOPIC_DEAD_LETTERS : TOPIC_RETRY;
}

static const struct view_topic *with_contract(const struct view *v, struct slice name)
{
    const struct view_topic *t = view_topic_live(v, name);
    return t && t->contract ? t : NULL;
}

const struct view_topic *view_parent(const struct view *v, const struct view_topic *t)
{
    return view_is_derived(t) && !t->kept_until_ms ? with_contract(v, t->parent.topic) : NULL;
}

/* A deleted ordinary topic keeps its name, unless the contract has `retry`. */
static struct view_resolved reserved_for(const struct view *v, struct slice name)
{
    struct ladder_name l;
    const struct view_topic *of = ladder_name_parse(name, &l) ? with_contract(v, l.topic) : NULL;
    const struct view_topic *kept = of ? view_topic_kept(v, name) : NULL;
    if (of && (of->contract->retry.n > 0 || !kept || view_is_ladder(kept)))
        return (struct view_resolved){.kind =
                                          l.rung == LADDER_DEAD ? TOPIC_DEAD_LETTERS : TOPIC_RETRY,
                                      .parent = l,
                                      .of = of,
                                      .hands_back = true,
                                      .is_offered = of->contract->retry.n == 0 && l.rung <= 1};
    struct slice origin;
    const struct view_topic *rejecting =
        quarantine_name(name, &origin) ? with_contract(v, origin) : NULL;
    if (rejecting)
        return (struct view_resolved){
            .kind = TOPIC_QUARANTINE, .parent.topic = rejecting->name, .of = rejecting};
    return (struct view_resolved){0};
}

struct view_resolved view_resolve(const struct view *v, struct slice name)
{
    struct ladder_name l;
    /* Every Produce and Fetch comes here, so ordinary names are spared the search. */
    if (!derived_name_parse(name, &l) && !quarantine_name(name, &l.topic) &&
        !attachment_store_name(name, &l.topic))
        return (struct view_resolved){.kind = topic_kind_parse(name, 0, &l)};
    const struct view_topic *t = view_topic_live(v, name);
    if (!t)
        return reserved_for(v, name);
    const struct view_topic *of = view_parent(v, t);
    return (struct view_resolved){t->kind, t->parent, of, of && view_is_ladder(t), false};
}

static const struct view_topic *child_of(const struct view *v, const struct view_topic *t,
                                         enum topic_kind kind, struct slice suffix)
{
    const struct slice name = view_topic_name(t);
    uint8_t text[LADDER_NAME_SIZE];
    if (name.n + suffix.n > sizeof text)
        return NULL;
    memcpy(text, name.p, name.n);
    memcpy(text + name.n, suffix.p, suffix.n);
    struct slice wanted = slice_of(text, name.n + suffix.n);
    const struct view_topic *child =
        t->kept_until_ms ? view_topic_kept(v, wanted) : view_topic_live(v, wanted);
    return child && child->kind == kind ? child : NULL;
}

const struct view_topic *view_quarantine(const struct view *v, const struct view_topic *t)
{
    return child_of(v, t, TOPIC_QUARANTINE, SLICE_LIT(QUARANTINE_SUFFIX));
}

const struct view_topic *view_object_store(const struct view *v, const struct view_topic *t)
{
    return t->contract ? child_of(v, t, TOPIC_OBJECT_STORE, SLICE_LIT(ATTACHMENT_STORE_SUFFIX))
                       : NULL;
}

const struct view_topic *view_attachments_of(const struct view *v, const struct view_topic *t)
{
    if (view_is_ladder(t))
        t = view_parent(v, t);
    return t && attachments_are_stored(t->contract) ? t : NULL;
}

bool view_ladder_returns(const struct view *v, struct slice name)
{
    struct ladder_name l;
    return v->restore != RESTORE_NONE && ladder_name_parse(name, &l) && with_contract(v, l.topic) &&
           !view_topic_live(v, name);
}
