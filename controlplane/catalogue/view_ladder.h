/* Topics of retry ladders in the view: they have no contract of their own, and follow that of the
 * topic which their records come from. */
#ifndef CATALOGUE_VIEW_LADDER_H
#define CATALOGUE_VIEW_LADDER_H

#include "catalogue/view.h"
#include "policy/ladder.h"

/* What makes a topic one of a ladder, and none that somebody happened to call so: this number, less
 * its rung, in place of a schema's. */
enum { VIEW_LADDER_SCHEMA_ID = -2 };
/* The setting of a rung that has its delay. Kafka's requests neither show nor take it. */
#define VIEW_LADDER_DELAY "writ.retry.delay.ms"

static inline bool view_is_ladder(const struct view_topic *t)
{
    return t->schema_id <= VIEW_LADDER_SCHEMA_ID;
}

/* Of a ladder, and not its dead letters. */
static inline bool view_is_rung(const struct view_topic *t)
{
    return t->schema_id < VIEW_LADDER_SCHEMA_ID;
}

/* The parts of its name, which they borrow from. False: it is of no ladder. */
bool view_ladder_name(const struct view_topic *t, struct ladder_name *out);
int64_t view_ladder_delay_ms(const struct view_topic *t); /* 0: it is no rung */
/* That group's topic for this rung; NULL: there is none. */
const struct view_topic *view_ladder_topic(const struct view *v, const struct ladder_name *l,
                                           int rung);
/* The topic with the contract, if this name is of one of its ladders: of a topic that is there, or
 * kept for one by the contract's field `retry`. Else NULL. */
const struct view_topic *view_ladder_origin(const struct view *v, struct slice name,
                                            struct ladder_name *out);
/* There is no such topic, and a contract asks for it as soon as its group does. */
bool view_ladder_is_wanted(const struct view *v, struct slice name);
/* Might a backup that is being restored bring a topic of a ladder under this name? Its contract may
 * have no `retry` any more. */
bool view_ladder_returns(const struct view *v, struct slice name);

/* Who may do this with `name`, a topic of that ladder. It needs no grants of its own: its records
 * are those of its topic, so only who reads that reads them; and only who reads it as this group
 * hands back, whatever else it may write. `may` answers for other names; its last answer is the one
 * that decides. */
typedef bool view_ladder_asks(void *arg, struct access_need need, struct slice name);
bool view_ladder_allows(const struct ladder_name *l, struct access_need need, struct slice name,
                        view_ladder_asks *may, void *arg);

#endif
