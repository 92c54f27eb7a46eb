/* What the files that compute the difference in access share. Internal to these files. */
#ifndef DECIDE_ACCESS_DIFFERENCE_PARTS_H
#define DECIDE_ACCESS_DIFFERENCE_PARTS_H

#include "decide/access/difference.h"

/* Whatever costs more than the change is computed when it is first needed. */
struct difference_state {
    const struct access_transition *transition;
    const struct view *before;
    struct access_difference *out;
    struct map changed[DOCUMENT_KINDS]; /* name -> struct document_change */
    struct access_rules *changed_rules; /* of the new and changed Grants and Producers alone */
    struct access_rules *rules_after;
};

/* ---- difference_rules.c: Grants and Producers ---- */

enum { RULE_HOLDER_KINDS = HOLDER_KEYS + 1, RULE_RESOURCES = 4 };

/* A Grant or Producer allows or denies each of its holders the operations on each name. */
struct rule_terms {
    struct name_list holders[RULE_HOLDER_KINDS];
    struct rule_scope {
        enum access_resource resource;
        struct name_list names;
        uint32_t operations;
    } scope[RULE_RESOURCES];
    struct name_list hosts;
    bool denies;
};
/* `d` may be NULL, which has no terms. */
struct rule_terms rule_terms_of(const struct document *d);

void difference_add(struct difference_state *x, const struct access_item *s);
const struct access_rules *difference_changed_rules(struct difference_state *x);
void difference_of_rule(struct difference_state *x, const struct document_change *c);
/* Exceeds the budget at once if the new and deleted rules alone have too many permissions. */
void difference_expect_rules(const struct access_transition *t);
struct slice difference_team_principal(struct difference_state *x, struct slice team);

/* ---- difference_teams.c ---- */

void difference_of_members(struct difference_state *x);
void difference_of_owners(struct difference_state *x);
void difference_of_pseudonyms(struct difference_state *x);

#endif
