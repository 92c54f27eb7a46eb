/* Copies the records of a link's partitions that this node leads. */
#ifndef MIRROR_COPIER_H
#define MIRROR_COPIER_H

#include "mirror/report.h"
#include "mirror/run.h"

struct copier *copier_new(struct link_run *run);
void copier_free(struct copier *c); /* NULL is allowed */
/* After run->view has replaced `old`, which is still valid. */
void copier_view_changed(struct copier *c, const struct view *old);
/* Adds to the report of the topic with its name. */
void copier_describe(const struct copier *c, struct mirror_topic_report *out);

#endif
