/* Commands that draft, import and export contracts. */
#ifndef CLI_CONTRACTS_CONTRACTS_H
#define CLI_CONTRACTS_CONTRACTS_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/slice.h"
#include "cli/internal.h"
#include "policy/contract.h"

/* ---- export_schemas.c: writ export --schemas. */
int export_schemas(struct cli *c);

/* ---- export_directory.c: Brings a directory up to date with exported files. It changes and
 * removes only what an earlier export wrote and nobody has edited, and follows no symbolic link
 * below the directory. */
struct schema_export;

/* Returns 0, or the exit code after a message. */
int export_directory_update(const char *directory, const struct schema_export *e,
                            size_t *removed_n);

/* ---- export_team.c: The baseline for writ check --against that a team can get with its own
 * permissions. */
struct cli;

/* Appends {"documents":[...]} with the team's contracts, and the Teams, Policies and Producers as
 * far as the caller may see them. Returns an exit code, having reported any failure. */
int export_team_fetch(const struct cli *c, const char *team, struct bytes *json);

/* ---- import_producers.c: Fetches the stored Producers that the import of an AsyncAPI document
 * needs. */
/* Set `c`, and zero-initialize the rest. */
struct import_producers {
    const struct cli *c;
    int status;         /* the exit code after a message, if the cluster could not be asked */
    struct arena arena; /* owns the results; the caller frees it */
};

/* The callback `producer_of` of struct asyncapi_options; context is a struct import_producers. */
struct slice import_producer_of(void *context, struct slice name);

#endif
