/* A pending change stores its request. One that is too large for that is stored without the
 * documents that it leaves unchanged, and with the member "abridged". Its approval then prunes only
 * what was shown as deleted. */
#ifndef API_ABRIDGE_H
#define API_ABRIDGE_H

#include "api/internal.h"

#define API_ABRIDGED "abridged"

/* Sets r->call if it is empty and the abridged request fits. `body` is the source of r's documents.
 */
void api_abridge(struct api_ctx *x, const struct json_doc *body, struct request *r);

#endif
