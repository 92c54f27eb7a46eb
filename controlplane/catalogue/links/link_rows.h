/* How the catalogue stores the state of links. That of a topic and of its partitions is in the
 * table config, and that of a whole link in meta. Rows borrow from the arguments and the arena. */
#ifndef CATALOGUE_LINK_ROWS_H
#define CATALOGUE_LINK_ROWS_H

#include "catalogue/internal.h"
#include "catalogue/links/links.h"
#include "catalogue/pack.h"

/* link_rows.c. The revision of a topic's row is topic_link.version. */
struct row link_topic_row(const struct topic_id *topic, const struct topic_link *l,
                          enum view_level level, struct arena *a);
struct row link_partition_row(const struct topic_id *topic, int32_t partition,
                              const struct partition_link *state, enum view_level level,
                              struct arena *a);
/* These read the value of such a row, and return false if it is malformed. */
bool link_topic_read(struct slice text, struct arena *a, struct topic_link *out);
bool link_partition_read(struct slice text, struct partition_link *out);
/* These change a leaf that is not published yet. */
void link_leaf_copy(struct leaf_topic *leaf, const struct leaf_topic *old);
void link_leaf_set(struct leaf_topic *leaf, struct view_config row, uint64_t rev);

/* link_meta.c */
struct row link_meta_row(enum meta_key key, struct slice link, struct slice content,
                         struct arena *a);
enum meta_key link_pin_key(const struct view *v, struct slice link); /* of its cluster ID */
struct row link_skip_row(struct slice link, struct slice topic, struct arena *a);
struct row link_owner_row(enum document_kind kind, struct slice name, struct slice link,
                          struct arena *a);
struct slice link_meta_content(const struct view *v, enum meta_key key, struct slice name);
bool link_has_skip_row(const struct view *v, struct slice link, struct slice topic);
/* The topics that the link skips. The list is in the arena, and the names are the view's. */
struct name_list link_skipped(const struct view *v, struct slice link, struct arena *a);

#endif
