/* Which objects come directly from release 0.3.0 or earlier, and the behaviour that follows from
 * that (policy/editions/behaviour.h). Until such a cluster leaves its level, all of its objects do.
 * From then on, each of them has a *mark*: a meta row that is deleted with the object. */
#ifndef CATALOGUE_ORIGIN_H
#define CATALOGUE_ORIGIN_H

#include "catalogue/view.h"
#include "policy/editions/behaviour.h"

enum origin_kind {
    ORIGIN_TOPIC,   /* by ID */
    ORIGIN_WEBHOOK, /* by name */
    ORIGIN_GROUP,   /* a share group, by name */
    /* A partition of VIEW_GROUPS_TOPIC, by its number in four bytes. The mark stands for all of its
     * groups until their coordinator has listed them. */
    ORIGIN_SHARD,
    ORIGIN_KINDS,
};

enum { ORIGIN_KEY_MAX_BYTES = 1024, ORIGIN_SHARD_KEY_BYTES = 4, ORIGIN_REQUEST_MARKS_MAX = 200 };

/* Members of a saved catalogue. The first is a Boolean in the unit of a topic or webhook. The
 * second is an array of names in hexadecimal, or true for all groups. */
#define ORIGIN_SAVED        "earlier"
#define ORIGIN_SAVED_GROUPS "earlier_groups"
/* The only member of a unit that restores the mark of a group: its name in hexadecimal. */
#define ORIGIN_GROUP_UNIT "earlier_group"

/* Was the cluster created by release 0.3.0 or earlier, and is it still at the level of one? */
bool view_is_earlier(const struct view *v);
bool view_comes_from_earlier(const struct view *v, enum origin_kind kind, struct slice key);
bool view_topic_comes_from_earlier(const struct view *v, const struct view_topic *t);
bool view_shard_comes_from_earlier(const struct view *v, int32_t shard);
/* The keys of the marks, as a set that lives as long as the view. */
const struct map *view_origin_marks(const struct view *v, enum origin_kind kind);

/* The value in force. A derived topic has the options of its parent. */
enum behaviour_choice view_topic_behaviour(const struct view *v, const struct view_topic *t,
                                           enum behaviour b);
enum behaviour_choice view_webhook_behaviour(const struct view *v, const struct webhook *w,
                                             enum behaviour b);
/* What the settings of a group say. Its origin also depends on its shard. */
enum behaviour_choice view_group_choice(const struct view *v, struct slice group, enum behaviour b);

/* ---- For the catalogue and its decisions ---- */

/* The name of a mark's row. */
const char *origin_mark_name(enum origin_kind kind, struct slice key, struct arena *a);
struct slice origin_shard_key(int32_t shard, uint8_t key[ORIGIN_SHARD_KEY_BYTES]);
/* Returns ORIGIN_KINDS if this is not the name of a mark. */
enum origin_kind origin_mark_parse(struct slice name, uint8_t key[ORIGIN_KEY_MAX_BYTES], size_t *n);

#endif
