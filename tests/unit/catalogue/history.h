/* Random requests over a few names, most of which are accepted. */
#ifndef TEST_CATALOGUE_HISTORY_H
#define TEST_CATALOGUE_HISTORY_H

#include "help.h"

unsigned pick(struct world *w, unsigned n); /* from 0 to n - 1 */
struct request *random_request(struct world *w);
/* Also of the kinds that need a higher cluster level. */
struct request *any_request(struct world *w);

/* The node confirms the part for all steps. */
struct request *erasure_confirmation(struct world *w, int32_t node, enum erasure_part part);
/* Appends what does not depend on the cluster. */
void dump_erasures(const struct view *v, struct bytes *out);

struct request *accepting(struct request *r); /* overrides the usual guards */
/* Such a request about one name. `setting` may be NULL. */
struct request *named(struct world *w, enum request_kind kind, const char *name,
                      const char *setting, const char *value);

#endif
