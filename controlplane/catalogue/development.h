/* What a node of `writ dev` does differently. It belongs to the process and is never stored, and no
 * setting selects it, so a node of `writ serve` cannot have it.
 *
 * - A client without a login has every permission except clearance, and needs no Producer.
 * - Any name that is not a user's logs in with DEVELOPMENT_PASSWORD.
 * - A service may read what its Producer declares, without a Grant.
 * - A topic gets one replica, whatever its contract says.
 * - Root needs no approvals, and may replace keys and prune without a scope.
 * - Links and webhooks to other hosts do not run, unless `outbound` is set.
 * - Retries wait for at most `retry_delay_max_ms`.
 * - The node can be emptied (broker/reset.h). */
#ifndef CATALOGUE_DEVELOPMENT_H
#define CATALOGUE_DEVELOPMENT_H

#include "catalogue/access/users.h"
#include "policy/access/caller.h"
#include "policy/contract.h"

#define DEVELOPMENT_PASSWORD "dev"

struct access_builder;
struct access_question;
struct catalogue;
struct view;

struct development {
    enum governance governance; /* replaces the cluster's */
    bool outbound;
    int64_t retry_delay_max_ms;           /* -1: no limit */
    struct view_credential credential[2]; /* for SHA-256 and SHA-512 */
};

void development_init(struct development *d, enum governance governance, bool outbound);
/* Call it before the first entry is applied. `d` must outlive the catalogue and its views. */
void catalogue_set_development(struct catalogue *c, const struct development *d);

/* The credential that a login is checked against; NULL: there is none. */
const struct view_credential *view_login_credential(const struct view *v, struct slice user,
                                                    enum scram_hash hash);
/* Logs the caller in as "anonymous" if this is a node of `writ dev`. */
bool development_enter(const struct view *v, struct caller *c);

/* Adds the Grants that production must have for the Producer's `reads` and `replies`, and that are
 * usually not among a team's files. `a` must live until access_end. */
void development_add_grants(struct access_builder *b, const struct producer *p, struct arena *a);
/* How to change the files so that this is no longer denied. The text is static. */
const char *development_remedy(const struct access_question *q);

/* How long a retry with this delay really waits. `d` may be NULL. */
int64_t development_retry_delay_ms(const struct development *d, int64_t delay_ms);

/* May the webhook or link run? Always true if `d` is NULL. */
bool development_runs_webhook(const struct development *d, const struct webhook *w);
bool development_runs_link(const struct development *d, const struct link_document *l);
/* Is "HOST" or "HOST:PORT" a loopback address or localhost? */
bool development_is_local(struct slice authority);

#endif
