#include "admit/letter_origin.h"

#include "base/check.h"
#include "catalogue/access/view_permits.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/failure_headers.h"
#include "policy/frameworks.h"

/* ---- what the headers say ---- */

/* An origin has the form TOPIC/PARTITION/OFFSET, or is only the topic's name. */
static struct slice topic_of_origin(struct slice origin)
{
    const uint8_t *slash = origin.n > 0 ? memchr(origin.p, '/', origin.n) : NULL;
    if (!slash)
        return origin;
    return slice_of(origin.p, (size_t)(slash - origin.p));
}

/* Consumers append their headers to those that they have read, so the last one names the topic from
 * which the record was read. The parent's bare name is what the cluster stores if it has found no
 * origin, so it says nothing. */
static struct slice named_topic(const struct letter_router *r, const struct wire_record *record)
{
    struct slice named = SLICE_NULL;
    struct wire_header_iter it;
    struct wire_record_header h;
    wire_header_iter_init(&it, record);
    while (wire_header_next(&it, &h)) {
        if (h.value.n == 0)
            continue;
        if (failure_header_names_origin(h.key))
            named = h.value;
        else if (slice_eq_str(h.key, ladder_header_name[LADDER_ORIGIN]) &&
                 !slice_eq(h.value, r->to->topic))
            named = topic_of_origin(h.value);
    }
    return named;
}

/* ---- whose rules apply ---- */

/* A topic that is deleted but can be restored still has its rules. */
static const struct view_topic *live_or_kept(const struct view *v, struct slice name)
{
    if (name.n == 0)
        return NULL;
    const struct view_topic *t = view_topic_by_name(v, name);
    if (t && !t->deleted)
        return t;
    return view_topic_kept(v, name);
}

/* Returns the topic whose rules cover the records of the named one, or NULL if there are no rules
 * that a dead letter could follow. */
static const struct view_topic *ruling_topic(const struct view *v, struct slice name)
{
    const struct view_topic *t = live_or_kept(v, name);
    if (t && view_is_ladder(t))
        t = live_or_kept(v, t->parent.topic);
    if (!t || t->contract)
        return t;

    /* A record of a repartition topic was computed from unknown inputs, and Streams deletes it as
     * soon as it has been read. The letter is its only copy, also if no Producer lists the topic.
     */
    if (t->internal_team.n > 0 || frameworks_is_streams_internal(view_topic_name(t)))
        return NULL;

    /* A topic without a contract has no masks and no erasures, so only access can differ. */
    return v->access || view_is_derived(t) ? t : NULL;
}

bool letter_origin_is_elsewhere(const struct view *v, struct slice home, struct slice origin)
{
    const struct view_topic *t = ruling_topic(v, topic_of_origin(origin));
    return t && !slice_eq(view_topic_name(t), home);
}

/* ---- the decision ---- */

/* A header is believed only from a writer that may read the topic. Anybody else could use it to put
 * records before that topic's consumers. The writer of a redriven letter is the principal that the
 * cluster has noted in it. */
static bool is_believed(const struct letter_router *r, struct slice topic, struct slice by)
{
    const struct access_need reading = {ACCESS_READ, ACCESS_TOPIC};
    if (!r->is_redrive)
        return view_permits_client(r->view, r->writer, reading, topic);
    struct caller first_writer = {0};
    (void)caller_enter(&first_writer, CALLER_PLAIN, by); /* otherwise it stays anonymous */
    return view_permits_client(r->view, &first_writer, reading, topic);
}

/* Forwarding gives no permission: the request's sender must be allowed to write there itself. */
static bool has_place(const struct letter_router *r, const struct view_topic *origin)
{
    char group[LADDER_NAME_SIZE], room[LADDER_NAME_SIZE];
    const struct ladder_name l = {.topic = view_topic_name(origin),
                                  .group = derived_name_group(r->to, group)};
    const struct slice name = ladder_name_of(&l, LADDER_DEAD, room);
    if (!name.p)
        return false;
    const struct view_resolved dead = view_resolve(r->view, name);
    if (!dead.hands_back || dead.of != origin)
        return false;
    ASSERT(origin->contract && dead.kind == TOPIC_DEAD_LETTERS);
    return view_permits_client(r->view, r->writer, (struct access_need){ACCESS_WRITE, ACCESS_TOPIC},
                               name);
}

static struct letter_origin decide_route(const struct letter_router *r, struct slice named,
                                         struct slice by)
{
    const struct view_topic *origin = ruling_topic(r->view, named);
    if (!origin || slice_eq(view_topic_name(origin), r->to->topic) ||
        !is_believed(r, view_topic_name(origin), by))
        return (struct letter_origin){LETTER_IS_OWN, NULL};
    if (!has_place(r, origin))
        return (struct letter_origin){LETTER_HAS_NO_PLACE, origin};
    return (struct letter_origin){LETTER_IS_FORWARDED, origin};
}

struct letter_origin letter_route(struct letter_router *r, const struct wire_record *record)
{
    const struct slice named = r->writer ? named_topic(r, record) : SLICE_NULL;
    struct slice by = SLICE_NULL;
    if (named.n == 0)
        return (struct letter_origin){LETTER_IS_OWN, NULL};
    if (r->is_redrive)
        (void)wire_record_header_find(record, ladder_header_name[LADDER_BY], &by);
    if (!slice_eq(named, r->last_named) || !slice_eq(by, r->last_by)) {
        r->last_named = named;
        r->last_by = by;
        r->last = decide_route(r, named, by);
    }
    return r->last;
}
