/* Commands that draft, import and export contracts. */
#ifndef CLI_CONTRACTS_CONTRACTS_H
#define CLI_CONTRACTS_CONTRACTS_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/map.h"
#include "base/slice.h"
#include "cli/internal.h"
#include "policy/contract.h"

/* ---- behaviour.c: Tells on standard error which objects keep the results of an earlier
 * release. */
/* For the response that describes a topic, a webhook or a group. */
void cli_tell_behaviour(struct slice response);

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

/* ---- import_edition.c: Finds the edition under which a channel of an AsyncAPI document is
 * imported: that of its topic if the topic exists, and otherwise the one that a new topic gets. */
/* Set `c`, and zero-initialize the rest. */
struct import_edition {
    const struct cli *c;
    int status; /* the exit code after a message, if the cluster could not be asked */
    bool knows_default;
    enum edition of_new_topics;
    struct map known; /* by topic */
    struct arena arena;
};

/* The callback `edition_of` of struct documents; context is a struct import_edition. */
enum edition import_edition_of(void *context, struct slice topic);
struct slice import_producer_of(void *context, struct slice name); /* for producer_of */
void import_edition_free(struct import_edition *e);

/* ---- legacy_import.c: Keeps a contract that release 0.2.0 made from an AsyncAPI document from
 * becoming stricter when that document is applied again. Its producers may never have sent what
 * that release left out. */
struct legacy_import {
    const struct cli *c;
    int status; /* the exit code after a message, if the cluster could not be asked */
    char note[640];
};

/* The callback `keeps_legacy` of struct documents; context is a struct legacy_import. */
const char *legacy_import_keeps(void *context, struct slice contract, struct slice legacy);

/* plan_warnings.c: warns if a plan without violations says that a schema breaks running clients.
 * Returns the exit code, which is CLI_REFUSED for writ plan --strict. */
int cli_check_broken_clients(const struct cli *c, struct slice plan);

#endif
