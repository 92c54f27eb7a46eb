/* Common includes for handlers: requests, topics and partitions, and permission checks. */
#ifndef KAFKA_HANDLERS_H
#define KAFKA_HANDLERS_H

#include "broker/partitions/partition.h"
#include "broker/sessions/conn.h"
#include "kafka/access/access.h"
#include "kafka/access/audit.h"

#define API(key, NAME, sname, ...) extern const struct handler handler_##sname;
#include "wire/api.def"

/* Any other topic that the view lacks may have been created after it. */
static inline bool topic_is_known_as_deleted(const struct broker *b, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(b->view, name);
    return t ? t->deleted : view_topic_kept(b->view, name) != NULL;
}

#endif
