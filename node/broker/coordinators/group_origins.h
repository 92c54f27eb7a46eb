/* Keeps the marks of share groups (catalogue/editions/origin.h) in step with the groups, which only
 * their coordinators know. */
#ifndef BROKER_COORDINATORS_GROUP_ORIGINS_H
#define BROKER_COORDINATORS_GROUP_ORIGINS_H

#include "catalogue/editions/origin.h"

struct broker;

enum behaviour_choice group_behaviour(const struct view *v, struct slice group, enum behaviour b);
bool group_comes_from_earlier(const struct view *v, struct slice group);

void group_origins_view_moved(struct broker *b);
void group_origins_loaded(struct broker *b); /* a coordinator has begun to serve */
void group_origins_deleted(struct broker *b, struct slice group);
void group_origins_tick(struct broker *b);

#endif
