/* The rows that a standby copies, and the form in which they travel. */
#ifndef CATALOGUE_COPIED_H
#define CATALOGUE_COPIED_H

#include "catalogue/internal.h"
#include "catalogue/pack.h"

/* A topic's partitions travel as one row, its shape, which has the ID TABLE_PARTITION. */
enum { SHAPE_TOPIC, SHAPE_PARTITIONS, SHAPE_REPLICAS, SHAPE_EPOCH /* the highest */ };
struct row shape_key(struct slice topic_id);
struct row shape_of(const struct view_topic *t);

/* The content of a copied row `access`. Rows of the same revision are newer than it. */
#define ACCESS_COPIED "copied"

/* These read only the key cells. */
bool row_is_copied(const struct row *r);
bool row_is_retained(const struct view *v, const struct row *r); /* view_topic.is_retained */

/* The topic with this ID, unless it has been removed. */
const struct view_topic *copied_topic(const struct view *v, struct slice id);
/* The entry that soft-deleted the topic. An election may have written its own row since. */
uint64_t kept_revision(struct catalogue *c, const struct view_topic *kept);
bool rows_are_equal(const struct row *a, const struct row *b);

/* The table and the key cells. The other cells may follow. */
void copied_key_pack(struct bytes *out, const struct row *r);
struct row copied_key_unpack(struct unpack *u);

/* Visits the copied rows whose keys follow *position, which is empty at first, until `visit`
 * returns false. Shapes are not visited. Returns false if no rows are left. */
typedef bool copied_visit(void *arg, struct row *r);
bool copied_scan(struct catalogue *c, struct bytes *position, copied_visit *visit, void *arg);

/* copied_check.c: can a view be built from the row, provided that those that it names exist? */
bool copied_row_is_valid(const struct row *r);

#endif
