/* The JSON Schema of documents as people write them in YAML files. It is derived from the schemas
 * of the admin API (document_describe), and uses draft 7, which every editor supports. */
#ifndef DRAFT_EDITOR_SCHEMA_H
#define DRAFT_EDITOR_SCHEMA_H

#include "base/bytes.h"

void editor_schema_write(struct bytes *out);

#endif
