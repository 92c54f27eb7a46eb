/* The defaults that complete the contracts of a request (policy/editions/defaults.h). */
#ifndef API_POLICY_DEFAULTS_H
#define API_POLICY_DEFAULTS_H

#include "api/internal.h"
#include "catalogue/editions/view_defaults.h"

/* The defaults of the Policies as they will be after the request. Parses the valid Policies among
 * `documents` into their places in `apply`. */
struct defaults_source api_defaults_after(struct api_ctx *x, const struct json_doc *doc,
                                          uint32_t documents, struct request_apply *apply);

/* api_prepare_document with these defaults. */
bool api_prepare_with(struct api_ctx *x, const struct json_doc *doc, uint32_t node,
                      const char *prefix, const struct defaults_source *defaults,
                      struct request_document *out, struct document_errors *errors);

#endif
