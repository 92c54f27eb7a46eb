/* The tier of a data directory that offline.h reads. */
#ifndef MAIN_OFFLINE_TIER_H
#define MAIN_OFFLINE_TIER_H

#include "cli/tool.h"
#include "commands/recover/survivor.h"
#include "commands/recover/tier_search.h"
#include "main/conf.h"

struct offline_tier {
    const struct view *view;
    const struct recovery *plan;
    bool has_store;
};

/* Copies the command's --tier-* options into the settings, and validates them. */
int offline_tier_configure(const struct cli *c, struct config *config, struct err *err);
/* Calls tier_search_run if the settings have a store. */
int offline_tier_search(struct tier_search *s, const struct config *config, const struct view *view,
                        struct recovery *plan, struct err *err);

/* For cli.unreadable; `arg` is a struct offline_tier. */
bool offline_tier_unreadable(const void *arg, const char *topic, int32_t partition,
                             struct bytes *sentence);
/* Whether any partition of the topic (NULL: of any) has such records. `tells` prints them. */
bool offline_tier_is_partial(const struct offline_tier *t, const char *topic, bool tells);

#endif
