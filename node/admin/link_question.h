/* A request of the admin API for this node's report about a link. */
#ifndef ADMIN_LINK_QUESTION_H
#define ADMIN_LINK_QUESTION_H

#include "base/bytes.h"
#include "base/err.h"

/* `name` and `json` are borrowed until `done` is called, once and on any thread. */
struct link_report_question {
    struct slice name;
    struct bytes *json;
    void (*done)(void *arg, const struct err *err); /* NULL: success */
    void *arg;
    bool takes_census; /* the report is that of mirror/migrate/census.h */
};

#endif
