/* Which subjects of the registry the caller may read. Internal to the module. */
#ifndef API_SUBJECT_READING_H
#define API_SUBJECT_READING_H

#include "api/internal.h"
#include "registry/references.h"

/* The callbacks of a registry_call, whose `arg` is the struct api_ctx. */
bool api_sees_subject(void *arg, struct slice subject);
enum registry_reading api_reading_of_subject(void *arg, struct slice subject);
/* registry_may_refer, for a contract's reference. */
bool api_may_refer(struct api_ctx *x, const struct view_reference *reference);

#endif
