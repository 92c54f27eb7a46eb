#include "commands/backup/steps.h"

#include "commands/backup/kept.h"
#include "policy/attachments.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"

bool earlier_has_records(const struct manifest_topic *t)
{
    for (size_t i = 0; i < t->partitions_n; i++)
        if (t->partition[i].chunks_n > 0 || t->partition[i].cut != NULL ||
            t->partition[i].next != NULL)
            return true;
    return false;
}

bool earlier_is_named(const struct manifest_topic *t, const char *text)
{
    struct slice rest = slice_str(text);
    return slice_take(&rest, t->name) && slice_take(&rest, "@") && slice_eq_str(rest, t->id);
}

struct manifest_topic *earlier_owner(struct manifest *m, const struct manifest_topic *t)
{
    struct slice name = slice_str(t->name), of;
    struct ladder_name ladder;
    char text[FILE_NAME_BYTES];
    if (t->governed)
        return NULL;
    if (ladder_name_parse(name, &ladder))
        of = ladder.topic;
    else if (!attachment_store_name(name, &of) && !quarantine_name(name, &of))
        return NULL;
    (void)snprintf(text, sizeof text, "%.*s", SLICE_FMT(of));
    struct manifest_topic *owner =
        t->owner_id == NULL ? manifest_topic(m, text) : manifest_topic_by_id(m, text, t->owner_id);
    return owner != NULL && owner->governed ? owner : NULL;
}

/* Moves the content of *from, which manifest_sweep then removes. */
static void move_topic(struct manifest_topic *to, struct manifest_topic *from)
{
    *to = *from;
    *from = (struct manifest_topic){.name = to->name, .id = "", .forgotten = true};
}

/* The saved offsets of its groups are about to be replaced by those of the later topic. */
static void add_one(struct manifest *m, struct manifest_topic *t)
{
    const struct manifest_topic *owner = earlier_owner(m, t);
    t->owner_id = owner != NULL ? owner->id : "";
    for (size_t k = 0; k < t->partitions_n; k++)
        kept_latest(&t->partition[k])->groups = m->groups;
    move_topic(manifest_add_earlier(m), t);
}

static bool is_derived_from(struct manifest *m, const struct manifest_topic *t,
                            const struct manifest_topic *owner)
{
    return !t->forgotten && slice_starts(slice_str(t->name), slice_str(owner->name)) &&
           earlier_owner(m, t) == owner;
}

void earlier_add(struct manifest *m, struct manifest_topic *t)
{
    if (t->forgotten)
        return;
    for (size_t i = 0; t->governed && i < m->topics_n; i++)
        if (m->topic[i].deleted && is_derived_from(m, &m->topic[i], t))
            add_one(m, &m->topic[i]);
    add_one(m, t);
}

void earlier_swap(struct manifest *m, struct manifest_topic *t, size_t index)
{
    earlier_add(m, t);
    move_topic(t, &m->earlier[index]);
    t->owner_id = NULL;
    m->earlier[index].owner_id = ""; /* every earlier topic has one, also before the sweep */
}

/* ---- writ restore ---- */

static struct manifest_topic *select_one(struct manifest *m, size_t index)
{
    struct manifest_topic *t = manifest_topic(m, m->earlier[index].name);
    if (t == NULL) {
        t = manifest_add_topic(m);
        *t = (struct manifest_topic){.name = m->earlier[index].name, .forgotten = true};
    }
    /* The records of its derived topics must not come under another contract. */
    for (size_t i = 0; t->governed && i < m->topics_n; i++)
        m->topic[i].deleted |= is_derived_from(m, &m->topic[i], t);
    earlier_swap(m, t, index);
    return t;
}

/* With its derived topics; of several with one name, the last. */
static void select_with_derived(struct manifest *m, size_t index)
{
    size_t n = m->earlier_n;
    const char *id = select_one(m, index)->id;
    for (size_t i = 0; i < n; i++)
        if (!m->earlier[i].forgotten && strcmp(m->earlier[i].owner_id, id) == 0)
            (void)select_one(m, i);
}

/* The index of the earlier topic with this NAME@ID, or m->earlier_n. */
static size_t find_named(const struct manifest *m, const char *text)
{
    size_t i = 0;
    while (i < m->earlier_n && !earlier_is_named(&m->earlier[i], text))
        i++;
    return i;
}

static bool select_named(struct manifest *m, const char *text)
{
    size_t i = find_named(m, text);
    const struct manifest_topic *owner = i < m->earlier_n ? earlier_owner(m, &m->earlier[i]) : NULL;
    if (owner != NULL && owner->owner_id != NULL)
        select_with_derived(m, (size_t)(owner - m->earlier));
    if ((i = find_named(m, text)) < m->earlier_n)
        select_with_derived(m, i);
    for (i = 0; i < m->topics_n; i++)
        if (earlier_is_named(&m->topic[i], text))
            return true;
    return false;
}

static bool is_unused(const struct manifest_topic *t)
{
    for (size_t k = 0; k < t->partitions_n; k++)
        if (t->partition[k].end > 0)
            return false;
    return !earlier_has_records(t);
}

int earlier_select(struct manifest *m, const struct cli *c)
{
    const char *text;
    /* A deleted topic is often created again at once, by a job that applies all contracts. */
    for (size_t i = m->earlier_n; i-- > 0;) {
        const struct manifest_topic *e = &m->earlier[i], *t = manifest_topic(m, e->name);
        if (!e->forgotten && *e->owner_id == '\0' && earlier_has_records(e) &&
            (t == NULL || (is_unused(t) && cli_flag(c, "beside"))))
            select_with_derived(m, i);
    }
    for (size_t i = 0; (text = cli_value_at(c, "topic", i)) != NULL; i++)
        if (strchr(text, '@') != NULL && !select_named(m, text))
            return cli_fail(CLI_REFUSED,
                            "the backup has no topic %s; writ backup --verify lists those that "
                            "were deleted",
                            text);
    manifest_sweep(m);
    return 0;
}
