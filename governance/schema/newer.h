/* Releases before 0.5.0 reject some schemas that usual validators accept. A node of such a release
 * cannot validate records against them, so a cluster stores them only after its upgrade. */
#ifndef SCHEMA_NEWER_H
#define SCHEMA_NEWER_H

#include "schema/schema.h"

/* Can a schema of this format be one of them? */
bool schema_format_has_newer(enum schema_format format);
/* Do those releases reject the schema? */
bool schema_is_newer(const struct schema *s);
/* The same for a text, which may be compiled for this. False if it does not compile. */
bool schema_text_is_newer(enum schema_format format, struct slice text,
                          const struct schema_reference *refs, size_t refs_n);

#endif
