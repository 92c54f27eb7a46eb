/* What a principal that a document names may do, decided by the checks that the brokers apply.
 * Whatever describes access to people asks here, instead of interpreting the documents. */
#ifndef CATALOGUE_EFFECTIVE_H
#define CATALOGUE_EFFECTIVE_H

#include "access/rules.h"
#include "catalogue/view.h"

struct effective {
    uint32_t operations;         /* those of the wanted ones that are allowed, as bits */
    struct access_answer allow;  /* the reason for the first of them */
    struct access_answer denial; /* the reason for the first of the others */
};

/* A question, without need and name, of a principal as documents write it. "team:NAME" asks as a
 * member who has nothing else, and "*" as somebody whom no document names. The client's host is the
 * first of `hosts`. The view must have access control. */
struct access_question effective_question(const struct view *v, struct slice principal,
                                          struct name_list hosts, struct arena *a);
struct effective effective_access(struct access_question q, enum access_resource resource,
                                  struct slice name, uint32_t wanted);

/* The result of a request with q->need on q->name, by whichever route permits the most. Without
 * q->rules, it is that of a cluster whose access control is off. */
struct access_answer effective_decide(const struct access_question *q);
/* May the caller fetch the topic q->name with a backup, or as a standby? This does not include the
 * clearance that it needs for a masked topic. Ignores q->need. */
struct access_answer effective_copy(const struct access_question *q);

#endif
