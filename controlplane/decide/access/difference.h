/* The difference in access between two states of the catalogue. The second state is given as the
 * documents in which it differs from the first, so the cost follows these. The result does not
 * depend on who requests the change: approval.c decides who must approve each of its items. */
#ifndef DECIDE_ACCESS_DIFFERENCE_H
#define DECIDE_ACCESS_DIFFERENCE_H

#include "access/rules.h"
#include "base/arena.h"
#include "catalogue/view.h"
#include "decide/work_budget.h"

struct document_change {
    enum document_kind kind;
    struct slice name;
    const struct document *was; /* NULL: it is new, or it is a Topic, which the view has */
    const struct document *now; /* NULL: it is deleted */
};

struct access_transition {
    const struct view *before;
    const struct document_change *change; /* at most one for each document */
    size_t changes_n;
    uint64_t seed;            /* of hash tables; it does not affect the result */
    struct work_budget *work; /* if it is exceeded, the difference is incomplete */
};

enum item_direction {
    DIRECTION_GAINS,
    DIRECTION_LOSES,
    DIRECTION_KEEPS, /* although the change seems to begin or end it */
    DIRECTION_LACKS, /* a rule begins to allow it, but without effect */
};

enum item_cause {
    CAUSE_ALLOW,      /* a Grant or Producer begins or ceases to allow it */
    CAUSE_DENY,       /* a deny begins (loses) or ends (gains), also by leaving a team */
    CAUSE_MEMBERSHIP, /* `name` is the team. OPERATION_UNMASKED: the holder can gain clearance by
                         it. */
    CAUSE_OWNERSHIP,  /* a topic goes to another team */
    CAUSE_DELIVERY,   /* a Webhook or Link */
    CAUSE_PSEUDONYMS, /* `name` is a kind of pseudonym, which the teams `sharers` use */
    CAUSE_CLEARANCE,  /* a new reader has clearance already (effects.h) */
};

enum item_holder {
    HOLDER_PRINCIPAL, /* also "team:NAME" and "*" */
    HOLDER_ISSUER_GROUP,
    HOLDER_KEYS, /* the present and future keys of a Producer */
    HOLDER_WEBHOOK,
    HOLDER_LINK,
};

/* Clearance for personal data, as one more bit of the operations. */
enum { OPERATION_UNMASKED = 1 << ACCESS_OPERATIONS_END };

/* One item of the difference. It borrows from the transition. */
struct access_item {
    const struct document_change *change; /* that causes it */
    const struct document *rule;          /* the Grant, Producer or Webhook; may be NULL */
    enum item_direction direction;
    enum item_cause cause;
    enum item_holder holder_kind;
    struct slice holder;
    enum access_resource resource; /* a topic includes its subjects */
    struct slice name;             /* or a prefix and '*' */
    uint32_t operations;           /* bits */
    struct slice other;            /* CAUSE_ALLOW, CAUSE_DENY: another rule that has the effect */
    struct name_list sharers;
    const char *reason; /* if it is not NULL, it ends the item's text (effects.h) */
};

/* The items of each Grant, Producer, Webhook and Link are adjacent, and in the order of the
 * changes. Those that Teams and Topics cause follow them. */
struct access_difference {
    struct access_item *item;
    size_t n, cap;
    struct arena arena;
};

/* `out` must be zero. */
void access_difference(const struct access_transition *t, struct access_difference *out);
void access_difference_free(struct access_difference *d);
/* For a prefix that a Grant or Producer begins to allow or deny: does that change anything for this
 * topic under it? */
bool access_item_reaches(const struct view *before, const struct access_item *s,
                         struct slice topic);

/* Is the caller of q cleared for the topic of this name, which need not exist yet? */
struct access_answer access_clearance_on(const struct access_question *q, struct slice topic);

#endif
