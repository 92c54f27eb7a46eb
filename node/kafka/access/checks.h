/* Checks of permissions that several requests share. */
#ifndef KAFKA_ACCESS_CHECKS_H
#define KAFKA_ACCESS_CHECKS_H

#include "access/acl.h"
#include "broker/sessions/conn.h"
#include "broker/state.h"
#include "catalogue/access/disclosure.h"

/* ---- acls_visible.c: Decides which ACLs a client may see, since they reveal topics, groups and
 * transactional IDs. */
/* A client sees the ACLs on resources that it may describe, those about itself, and those that
 * its teams may create. `all` is true for an administrator or if access_lists_all holds. */
bool acl_is_visible(const struct broker *b, const struct request_row *row, bool all,
                    const struct acl *acl);

/* ---- clearance.c: Asks view_disclose about the client of a Kafka request. */
/* `t` may be NULL. With `as_uncleared`, the gateway reads for others. */
enum disclosure clearance_of(const struct broker *b, const struct request_row *row,
                             const struct view_topic *t, enum disclosure_purpose purpose,
                             bool as_uncleared);
/* PURPOSE_COMPARE: is the topic masked, itself or by its parent, for this client? */
bool clearance_is_lacking(const struct broker *b, const struct request_row *row,
                          const struct view_topic *t);
/* The error with which a read fails, or 0. */
int16_t clearance_error(enum disclosure d);

/* ---- denied.c: Denied writes, for the ledger. A client without permission rarely gets as far as
 * Produce, so the requests that precede it count too. */
/* Records that the client lacks `operation` on this resource (on any, if name is SLICE_NULL).
 * Repeats are aggregated so that one client cannot fill the ledger; see BROKER_DENIALS. */
void denied_tell(struct broker *b, const struct request_row *row, enum access_operation operation,
                 enum access_resource resource, struct slice name);
/* Likewise if `error` denies a read, but only in writ dev. */
void denied_tell_read(struct broker *b, const struct request_row *row, int16_t error,
                      enum access_resource resource, struct slice name);
/* Likewise for a topic that a link has closed. */
void denied_tell_linked(struct broker *b, const struct request_row *row, struct slice topic);

/* ---- permits.c: Decides which topics Kafka requests may create and change, and which names are
 * valid. */
/* May a client create this topic, either without a contract or for a policy to adopt? */
bool topic_may_be_created(const struct broker *b, struct slice name);
/* Does the client mean a retry or dead-letter topic that it may use, if it asks to create this
 * name? The topic may exist. */
bool topic_is_of_own_group(const struct broker *b, const struct request_row *row,
                           struct slice name);
/* The request that creates such a topic. The caller owns it. */
struct request *topic_request_for_group(const struct broker *b, struct slice name);
/* Is the topic governed, or its name in a governed namespace? If so, Kafka admin changes get
 * error 44, and *message (in the arena) names the `writ` command to use instead. */
bool topic_admin_refused(const struct broker *b, struct slice name, const char *verb,
                         struct arena *a, const char **message);

/* Does a policy require a second person's approval to delete records (deletion.approval)? */
bool topic_needs_second(const struct broker *b, struct slice name);

/* Kafka's rule: 1 to 249 of a-z A-Z 0-9 . _ -, and neither "." nor "..". */
bool topic_name_valid(struct slice name);

#endif
