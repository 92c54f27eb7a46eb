/* What a plan reports about access. The difference (difference.h) compares documents as they are
 * written, which is right for approvals. Here the brokers' own checks are applied to the views
 * before and after the change, to correct its items and to add what no document states. Internal to
 * these files. */
#ifndef DECIDE_ACCESS_EFFECTS_H
#define DECIDE_ACCESS_EFFECTS_H

#include "catalogue/access/effective.h"
#include "decide/access/difference.h"
#include "decide/plan.h"

struct effects {
    struct plan *p;
    const struct view *before, *after;
    struct document_change *change; /* everything that the request writes, each once */
    size_t changes_n;
    struct access_difference shown; /* without an arena */
    bool *waits;                    /* for each item; owned */
    size_t waits_cap;
    struct map operations; /* a direction, holder and name -> the bits that are shown for them */
    struct map probed;     /* holders and names */
    struct map patterns;   /* a name or prefix -> the topics that it matches */
    size_t samples_left;
    size_t written_n; /* the items of the difference that have been added */
};

/* ---- effects_probe.c ---- */

void effects_add(struct effects *x, const struct access_item *s, bool waits);
/* Adds an item of the difference, as the checks confirm or correct it. */
void effects_add_written(struct effects *x, struct access_item s, bool waits);
/* Adds what changes for the holder and name of `s`, unless that is shown already. A loss is also an
 * impact, unless the request states it. */
void effects_probe(struct effects *x, struct access_item s, bool is_stated);
/* The same for those logins that no document names, if the holder is a team. */
void effects_probe_logins(struct effects *x, struct access_item s, bool is_stated);
/* Adds the clearance that already exists where the shown items begin or end reading. */
void effects_add_clearance(struct effects *x);
/* Adds what API tokens begin to read because of the shown items. */
void effects_add_tokens(struct effects *x);

/* ---- effects_implied.c ---- */

/* Probes wherever access can change without a changed rule. */
void effects_add_implied(struct effects *x);

/* ---- effects_teams.c ---- */

/* Reports what the name of a founded or deleted team carries, and teams that become empty. */
void effects_report_teams(struct effects *x);

#endif
