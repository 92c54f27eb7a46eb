/* The headers in which tracing libraries and services pass on the ID of a request. */
#ifndef POLICY_ID_HEADERS_H
#define POLICY_ID_HEADERS_H

#include "base/field_path.h"

enum header_kind { HEADER_OTHER, HEADER_ID, HEADER_TRACE, HEADER_DATADOG, HEADER_DATADOG_TAGS };
/* Ignores case, hyphens and underscores. */
enum header_kind id_header_kind(struct slice name);

#endif
