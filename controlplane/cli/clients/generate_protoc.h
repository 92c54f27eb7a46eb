/* Runs Protobuf's own generator for a package of `writ generate python --asyncio`. */
#ifndef CLI_GENERATE_PROTOC_H
#define CLI_GENERATE_PROTOC_H

#include "generate/python_async.h"

/* Writes the modules of g->proto below `directory`. Returns 0, or an exit code after printing the
 * reason. */
int generate_with_protoc(const char *directory, const struct generated_async *g);

#endif
