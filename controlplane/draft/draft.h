/* The first contract that `writ new topic` prints: its fields, the reason for each, and what its
 * author still has to decide. A missing value is never filled with a placeholder, so the contract
 * cannot be applied before that decision. */
#ifndef DRAFT_DRAFT_H
#define DRAFT_DRAFT_H

#include "draft/source.h"

enum { DRAFT_FIELDS_MAX = 256, DRAFT_TODOS_MAX = 256 };

enum draft_fact { FACT_UNKNOWN, FACT_NO, FACT_YES };

/* What is known of the cluster. Everything is borrowed, and zero means unknown. */
struct draft_cluster {
    const char *why_no_policies; /* a clause; NULL if `policy` has all Policies */
    const struct policy *const *policy;
    size_t policies_n;
    size_t nodes_n;
    const char *principal;    /* of the caller */
    const char *callers_team; /* if the caller has exactly one */
};

struct draft_field {
    const char *path; /* "value.formats" */
    const char *json;
    const char *comment; /* may be NULL */
};

struct draft_todo {
    const char *path; /* of the field or group that it concerns; "" for the whole */
    const char *code; /* of plan_codes.def, or "" */
    const char *text;
};

struct draft {
    /* Set these, and zero the rest. `team` and `description` may be NULL. */
    const char *name, *file, *team, *description;
    const struct draft_source *source;
    struct draft_cluster cluster;
    /* These may be set after draft_compose. */
    enum draft_fact has_team;
    enum draft_fact has_producer; /* also yes if the caller needs none */

    struct draft_field field[DRAFT_FIELDS_MAX]; /* those of a group are adjacent */
    size_t fields_n;
    struct draft_todo todo[DRAFT_TODOS_MAX];
    size_t todos_n;
    struct bytes json; /* the contract, with a stand-in if `team` is NULL */
    bool needs_signatures;
    bool team_may_write;  /* without a Producer, while access control is on */
    const char *supplied; /* a list of the fields that Policies supply; may be NULL */
    struct arena arena;
};

/* Chooses the fields, sets `team` if it can be known, and validates the result. */
void draft_compose(struct draft *d);
/* Instead of draft_compose: validates `json`, an existing contract that has the source's schema. */
void draft_check_json(struct draft *d);
/* Adds a violation to the todos, unless they have it. `pointer` is into the contract. */
void draft_add_violation(struct draft *d, const char *code, const char *pointer,
                         const char *detail);
/* Appends the contract as YAML with comments. */
void draft_print(struct draft *d, struct bytes *out);
void draft_free(struct draft *d);

/* Within the module (check.c): */
void draft_check(struct draft *d);
const char *draft_quote(struct draft *d, struct slice text); /* as a JSON string */
void draft_set(struct draft *d, const char *path, const char *json, const char *comment);
void draft_add_todo(struct draft *d, const char *path, const char *code, const char *text);
/* The length of "value" in "value.formats". */
static inline size_t draft_group_length(const char *path)
{
    return strcspn(path, ".");
}
static inline bool draft_same_group(const char *a, const char *b)
{
    return draft_group_length(a) == draft_group_length(b) &&
           strncmp(a, b, draft_group_length(a)) == 0;
}

#endif
