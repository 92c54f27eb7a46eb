/* The document kind Link: this cluster follows topics of another cluster, its source. */
#ifndef POLICY_LINK_H
#define POLICY_LINK_H

#include "policy/contract.h"

/* Kafka's internal topics and excluded ones are never selected. */
bool link_selects_topic(const struct link_document *l, struct slice topic);
/* Also for a pattern in place of the topic: is everything that it matches excluded? */
bool link_excludes(const struct link_document *l, struct slice topic);
/* The same for a topic in the source's list. One that is marked as internal there, as unlisted
 * derived topics are, is selected only by its exact name. */
bool link_selects_listed(const struct link_document *l, struct slice topic, bool is_internal);
bool link_selects_group(const struct link_document *l, struct slice group);

/* What `follow` can list. These numbers are sent between nodes. */
enum link_rule { LINK_ACLS, LINK_QUOTAS, LINK_SCHEMAS, LINK_RULES };
const char *link_rule_name(enum link_rule rule); /* "acls" */
bool link_follows(const struct link_document *l, enum link_rule rule);

bool link_needs_secret(const struct link_source *s);
bool link_sources_are_equal(const struct link_source *a, const struct link_source *b);

#endif
