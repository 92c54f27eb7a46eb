/* Finds stored schemas that earlier releases reject (schema/newer.h). The first question about a
 * schema may compile it. The answer is kept, but the compiled schema is not. */
#ifndef CATALOGUE_NEWER_SCHEMAS_H
#define CATALOGUE_NEWER_SCHEMAS_H

#include "catalogue/schemas/subjects.h"

#include <stdatomic.h>

enum schema_age { SCHEMA_AGE_UNKNOWN, SCHEMA_AGE_OLDER, SCHEMA_AGE_NEWER };

/* Also true if the schema of its values is larger than those releases allow. */
bool view_topic_has_newer_schema(const struct view *v, const struct view_topic *t);
bool view_schema_is_newer(const struct view *v, const struct view_schema *s);
/* Asks about every schema until *stop is set. A background thread calls this after a start, so that
 * the first backup does not compile them all on the thread that decides changes. */
void view_learn_schema_ages(const struct view *v, const atomic_bool *stop);

#endif
