/* Gives the node of writ dev the schema IDs of the cluster that writ survey has drafted contracts
 * for, so that its records are accepted as they are. */
#ifndef MAIN_DEV_SCHEMAS_H
#define MAIN_DEV_SCHEMAS_H

#include "cli/tool.h"
#include "documents/documents.h"

/* Imports each SURVEY_SCHEMAS_FILE that is beside a document. Call it before the documents are
 * applied, because a subject with a contract takes no import. Failures are printed as warnings. */
void dev_schemas_import(const struct cli *c, const struct documents *d);

#endif
