/* Making leaves from rows. Internal to the room. */
#ifndef CATALOGUE_LEAF_H
#define CATALOGUE_LEAF_H

#include "catalogue/internal.h"

/* One reference each for the caller. row: of topic, of topic_deleted, of team, policy or producer.
 */
struct leaf_topic *leaf_topic_make(struct catalogue *c, const struct row *row,
                                   const struct request *prepared);
/* All topics, with each table read once: a list for the caller, by name. */
struct leaf_topic **leaf_topics_all(struct catalogue *c, size_t *n);
/* The same topic with other rows for these partitions, which are sorted by number. */
struct leaf_topic *leaf_topic_move(const struct leaf_topic *old,
                                   const struct touched_partition *moved, size_t n);
/* The topic with the contract of a row of topic_history, without partitions and settings. */
struct leaf_topic *leaf_earlier_make(struct catalogue *c, const struct view_topic *t,
                                     const struct row *history);
struct leaf_topic *leaf_deleted_make(const struct row *row);
struct leaf_document *leaf_document_make(struct catalogue *c, const struct row *row);
struct leaf_document *leaf_document_of(struct document *d); /* takes it */
/* `old` with the touched documents. `c` may be NULL if all their leaves are made. */
struct part_documents *build_documents(struct catalogue *c, const struct part_documents *old,
                                       const struct touched *t);
/* The rules of `full`, whose documents are built (view_access.c). */
struct access_rules *build_rules(struct view_full *full, const struct view_full *old,
                                 const struct touched *t);
/* The compiled schema of a contract's text (of this digest), where there is one already: in the
 * view, prepared with the request, or compiled by decide. A reference for the caller; or NULL. */
struct schema *schema_at_hand(struct catalogue *c, const struct leaf_body *b, struct slice digest,
                              const struct request *prepared);
struct touched_partition leaf_partition_row(const struct row *r); /* borrows */
/* What is in force for a topic without explicit Kafka settings. */
void leaf_settings(struct view_topic *t);

#endif
