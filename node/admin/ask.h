/* Handlers for the admin API's requests to the running node (struct api_question).
 *
 * A handler is one function in an answer_*.c file, plus a row in answers.def that names its
 * operation and the thread on which it runs. It writes the data that the route needs, usually
 * JSON, or returns an error, which the client receives as a problem document. Dispatch and
 * completion are common to all handlers (answers.c), whether the call comes from a client, was
 * forwarded by another node or is part of a request to all nodes. So is the handling of overload
 * and shutdown. */
#ifndef ADMIN_ASK_H
#define ADMIN_ASK_H

#include "admin/admin.h"

#include "api/question.h"
#include "base/json.h"
#include "broker/waiting_call.h"

struct flight;

/* One question in progress. */
struct ask {
    const struct api_question *question;
    struct api_reply *reply; /* the handler fills in body and next */
    const struct admin_config *config;
    struct control *control;
    const char *correlation_id;
    struct flight *flight;
    int (*ledger)(struct ask *a, struct ledger *l, struct err *err); /* set by ask_ledger */
    struct broker_deletion deletion; /* of deleteGroup, which lends it to the data thread */
};

#define HERE(operation, function)   int function(struct ask *a, struct err *err);
#define BROKER(operation, function) int function(struct ask *a, struct broker *b, struct err *err);
#define CATALOGUE(operation, function)                                                             \
    int function(struct ask *a, struct catalogue *c, struct err *err);
#define CLUSTER(operation, function)                                                               \
    int function(struct ask *a, const struct control_cluster *c, struct err *err);
#define LEDGER(operation, function) int function(struct ask *a, struct ledger *l, struct err *err);
#define STEPS(operation, function)  void function(struct ask *a);
#include "admin/answers.def"
#undef HERE
#undef BROKER
#undef CATALOGUE
#undef CLUSTER
#undef LEDGER
#undef STEPS

/* Completes a STEPS handler. Call exactly once, from any thread. err is NULL on success. */
void ask_done(struct ask *a, const struct err *err);
/* Runs the function on the ledger thread, which reads files, and then completes the question. */
void ask_ledger(struct ask *a, int (*function)(struct ask *a, struct ledger *l, struct err *err));

/* Is there a handler for this operation? */
bool ask_knows(const char *operation);

/* Writes a JSON member with the value v, or null if it is not known. */
void put_known(struct json_writer *w, const char *name, bool known, int64_t v);

#endif
