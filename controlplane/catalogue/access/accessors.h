/* Everybody who can send a request to the cluster, and what each of them may do with a topic.
 * Whatever lists the readers or writers of a topic takes them from here. This file only chooses
 * whom to check: the results come from the functions that decide real requests.
 *
 * A browser session, a ticket and the token of an operation have at most the permissions of the
 * caller who created them, so they are not listed separately. */
#ifndef CATALOGUE_ACCESSORS_H
#define CATALOGUE_ACCESSORS_H

#include "access/rules.h"
#include "catalogue/access/tokens.h"
#include "catalogue/view.h"
#include "policy/access/caller.h"

enum accessor_kind {
    ACCESSOR_ROOT,        /* the admin token, and the nodes' data directories */
    ACCESSOR_TOKEN,       /* a named token, also that of a team or a standby */
    ACCESSOR_WEBHOOK,     /* it reads as its team */
    ACCESSOR_PRINCIPAL,   /* one name, whether it logs in by password, certificate or issuer */
    ACCESSOR_TEAM_LOGINS, /* any login of a team that no document names; the name is the team's */
    ACCESSOR_GROUP,       /* any member of an issuer's group, whom only the issuer knows */
    ACCESSOR_ANYBODY,     /* any other name; while access control is off, every name */
};

/* What an accessor may do with a topic, as bits. */
enum topic_permit {
    TOPIC_MAY_READ = 1 << 0, /* masked or not */
    TOPIC_MAY_WRITE = 1 << 1,
    TOPIC_MAY_ALTER = 1 << 2,
    TOPIC_MAY_COPY = 1 << 3,        /* with a backup, or as a standby */
    TOPIC_SEES_VALUES = 1 << 4,     /* it reads or copies the records without a mask */
    TOPIC_LACKS_CLEARANCE = 1 << 5, /* a mask hides something from its reads, or fails its copies */
    TOPIC_IS_CLEARED = 1 << 6,      /* for the topic's mask; this permits nothing by itself */
};

struct topic_permits {
    uint32_t somewhere, everywhere; /* from some client address, and from all */
    uint32_t denied;                /* by a Grant, from some address */
    struct access_answer read, write, alter, copy, clearance; /* the reasons for `somewhere` */
    struct access_answer denial;                              /* one reason for `denied` */
};

struct accessor {
    enum accessor_kind kind;
    struct slice name;
    const struct view_token *token;
    const struct document *webhook;
    /* The class that would stand for it if it were not listed. NULL: there is none. */
    const struct accessor *general;
    /* Addresses that represent all others. The first is empty, for one that no Grant names. */
    struct name_list hosts;
    struct topic_permits permits; /* set by accessors_check */
};

/* A request makes at most this many checks of one accessor and address for each topic. */
enum { ACCESSOR_CHECKS_MAX = 400000 };

struct accessors {
    const struct view *view;
    struct accessor *item; /* in the order of their kinds, and then of their names */
    size_t n;
    size_t checks_n;  /* made so far, for all topics */
    bool is_complete; /* false: some addresses were left out, because of ACCESSOR_CHECKS_MAX */
};

/* The result is in the arena, and borrows from the view. Expired tokens are left out. */
struct accessors accessors_of(const struct view *v, int64_t now_ms, struct arena *a);
/* Sets `permits` of each accessor. `t` may be deleted and kept. */
void accessors_check(struct accessors *all, const struct view_topic *t);
/* The same for one accessor, which need not come from accessors_of. */
void accessor_check(const struct view *v, struct accessor *who, const struct view_topic *t);

/* Does a mask deny the topic to readers without clearance, instead of masking it? */
bool accessor_needs_clearance(const struct view *v, const struct view_topic *t);

/* The question, without need and name, of a request by any accessor but a webhook. It borrows from
 * *caller, which this function sets. */
struct access_question accessor_question(const struct view *v, const struct accessor *who,
                                         struct slice host, struct caller *caller);
/* The member `hosts` for the caller of q. *steps is increased by the work done. */
struct name_list accessor_hosts(const struct access_question *q, struct arena *a, size_t *steps);
/* A phrase such as "the token report-bot". */
const char *accessor_text(const struct view *v, const struct accessor *who, struct arena *a);

#endif
