/* Permissions on the subjects of record types (value.subjects: record). */
#ifndef API_RECORD_SUBJECTS_H
#define API_RECORD_SUBJECTS_H

#include "api/internal.h"

/* Does a topic that lists the type allow what `q` asks about its subject? */
bool api_type_allows(struct api_ctx *x, const struct access_question *q);
/* For a request that the caller's permissions on the subject do not allow, for the reason `why`.
 * Returns NULL if a topic that lists the type allows it, and otherwise the reason. */
const char *api_type_denial(struct api_ctx *x, struct access_need need, struct slice subject,
                            const char *why);

#endif
