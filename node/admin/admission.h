/* Who may keep a connection to an HTTP listener: http/admission.h, with the catalogue's teams. The
 * admin listener has one, and the gateway's loops share another. */
#ifndef ADMIN_ADMISSION_H
#define ADMIN_ADMISSION_H

#include "policy/access/caller.h"

#include <uv.h>

#define ADMISSION_REFUSED_CODE "busy"
#define ADMISSION_REFUSED_TEXT                                                                     \
    "this listener is full, and you already have your share of its connections; close those "      \
    "that you do not use, and reuse the others"

struct admission;
struct http_admission;
struct http_conn;
struct runtime;
struct view;

struct admission_config {
    const char *name; /* of the limit; static */
    int64_t limit;
    struct runtime *runtime; /* receives the counts every second */
    /* Called at the same times, to publish further accounts. May be NULL. */
    void (*on_publish)(void *arg);
    void *arg;
};

struct admission *admission_open(uv_loop_t *loop, const struct admission_config *config);
/* On the thread of that loop, after all connections have closed. The loop must run once more. */
void admission_close(struct admission *a);
struct http_admission *admission_of_server(const struct admission *a); /* for http_limits */
/* Counts the connection for the caller, unless it is counted already. False: the request must be
 * refused, which the admin token's never is. On the connection's thread. */
bool admission_admit(struct admission *a, struct http_conn *c, const struct view *v,
                     const struct caller *caller);

#endif
