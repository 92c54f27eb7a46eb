/* The rules of approval as the manual states them, applied to observations before and after each
 * change. */
#ifndef TEST_APPROVALS_MODEL_H
#define TEST_APPROVALS_MODEL_H

#include "observation.h"

/* Sets of teams have this further bit. An administrator counts as every owner. */
enum { ADMINISTRATOR = 1 << TEAMS };

/* A request that has taken effect. */
struct deed {
    struct actor requester;
    unsigned approvers; /* the teams for which others have approved it */
    bool has_waited;    /* in the state in which it has then taken effect */
    bool reveals_data;  /* it has overridden that guard */
};

struct model {
    struct observation before, after;
    /* Sets of names. The Grants that deny and that an administrator has written, and the Webhooks
     * whose address someone with clearance, or an administrator, has accepted. */
    struct map administrators_denies, vouched_webhooks;
    struct arena arena;
    char violation[400]; /* the first one; "": none */
};

/* These take the reference to the view. */
void model_open(struct model *m, const struct view *v);
/* Returns false if the view's documents and topics are those of the last one. */
bool model_check(struct model *m, const struct view *v, const struct deed *deed);
void model_close(struct model *m);
/* The teams for which the actor can request or approve now. */
unsigned model_authority(const struct model *m, struct actor a);

#endif
