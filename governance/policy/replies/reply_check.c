/* The checks of `replies` that need no other document. */
#include "policy/parse.h"
#include "policy/trace/index.h"

static bool has_topic(const struct reply *r, struct reply_topic wanted)
{
    for (size_t i = 1; i <= r->with.n; i++) {
        struct reply_topic t = reply_topic_at(r, i);
        if (slice_eq(t.topic, wanted.topic) && slice_eq(t.id, wanted.id))
            return true;
    }
    return false;
}

bool reply_is_same(const struct reply *a, const struct reply *b)
{
    bool is_same = slice_eq(a->to, b->to) && slice_eq(a->id, b->id) && slice_eq(a->when, b->when) &&
                   a->with.n == b->with.n;
    for (size_t i = 1; is_same && i <= a->with.n; i++)
        is_same = has_topic(b, reply_topic_at(a, i));
    return is_same;
}

static void check_id(struct parse *p, const char *parent, struct slice id)
{
    char at[POINTER_MAX];
    struct slice detail;
    pointer_child(at, parent, SLICE_LIT("id"));
    if (index_item_parse(id, &detail) == INDEX_INVALID)
        parse_invalid(p, at, INDEX_ITEM_RULE);
}

static void check_with(struct parse *p, const char *parent, const struct reply *r)
{
    char with[POINTER_MAX], at[POINTER_MAX];
    pointer_child(with, parent, SLICE_LIT("with"));
    for (size_t i = 0; i < r->with.n; i++) {
        struct reply_topic *t = &r->with.item[i];
        pointer_item(at, with, (uint32_t)i);
        if (slice_eq(t->id, r->id)) /* so that equal documents are written alike */
            t->id = SLICE_NULL;
        if (t->id.n > 0)
            check_id(p, at, t->id);
        if (slice_eq(t->topic, r->to))
            parse_invalid(p, at, "must not be the topic of to: each record would answer itself");
        for (size_t k = 0; k < i; k++)
            if (slice_eq(r->with.item[k].topic, t->topic))
                parse_invalid(p, at, "names a topic of this list twice");
    }
}

void check_replies(struct parse *p, const struct producer_replies *replies)
{
    for (size_t i = 0; i < replies->n; i++) {
        char at[POINTER_MAX];
        pointer_item(at, "/replies", (uint32_t)i);
        check_id(p, at, replies->item[i].id);
        check_with(p, at, &replies->item[i]);
        for (size_t k = 0; k < i; k++)
            if (reply_is_same(&replies->item[k], &replies->item[i]))
                parse_invalid(p, at, "another entry has the same to, with, id and when");
    }
}
