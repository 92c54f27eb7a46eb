/* The audit log's name for something that a broker has carried out. */
#ifndef CATALOGUE_AUDITED_ACTION_H
#define CATALOGUE_AUDITED_ACTION_H

#include "catalogue/request.h"

/* REQUEST_GROUP_RESET also reports a change of a queue's records, as the one value "retry" or
 * "give_up", which is TOPIC/PARTITION/OFFSET. */
static inline const char *audited_action(enum request_kind kind, const struct view_config *value,
                                         size_t n)
{
    if (kind == REQUEST_GROUP_RENAMED)
        return "group.rename";
    if (kind == REQUEST_UNUSED_DELETED)
        return "unused.delete";
    if (kind != REQUEST_GROUP_RESET)
        return "transaction.abort";
    if (n != 1 || !slice_find(value->value, '/'))
        return "group.reset";
    return slice_eq_str(value->name, "retry") ? "group.retry" : "group.give-up";
}

#endif
