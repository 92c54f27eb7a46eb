/* Which versions a caller may refer to. */
#ifndef REGISTRY_REFERENCES_H
#define REGISTRY_REFERENCES_H

#include "catalogue/schemas/subjects.h"
#include "registry/registry.h"

/* Resolving a reference discloses its target. The caller must therefore be able
 * to read that version, and all those that it refers to. */
bool registry_may_refer(const struct view *v, const struct registry_call *call, struct arena *a,
                        struct slice context, const struct view_reference *reference);

#endif
