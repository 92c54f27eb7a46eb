/* Commands that write settings and code for applications. */
#ifndef CLI_APPLICATIONS_H
#define CLI_APPLICATIONS_H

#include "cli/internal.h"
#include "generate/python_async.h"
#include "policy/contract.h"

/* ---- client_config.c: writ client-config: the settings with which an application connects. */
extern const struct cli_option cli_client_config_options[];

/* ---- client_partitioner.c: The partitioner that writ client-config puts into the settings. */
struct cli;

/* Finds the one that the topics of --topic state, which may be none. Returns 0, or an exit code
 * after printing why these topics cannot share the settings. */
int client_partitioner_find(const struct cli *c, bool is_for_jvm, enum contract_partitioner *out);

/* ---- generate_protoc.c: Runs Protobuf's own generator for a package of `writ generate python
 * --asyncio`. */
/* Writes the modules of g->proto below `directory`. Returns 0, or an exit code after printing the
 * reason. */
int generate_with_protoc(const char *directory, const struct generated_async *g);

/* generate_fetch.c: appends the contracts that --team and --topic select, separated by commas.
 * With --team alone, that includes the topics that the team's Producers name. */
int generate_fetch_topics(const struct cli *c, struct bytes *out);

#endif
