/* Releases before 0.5.0 reject some schemas that usual validators accept. */
#ifndef SCHEMA_NEWER_H
#define SCHEMA_NEWER_H

#include "schema/schema.h"

/* Do those releases reject the schema? */
bool schema_is_newer(const struct schema *s);

#endif
