/* Limits the connections of a server, or of a group of servers, by holder (usage/connections.h).
 * A connection is an arrival until its handler calls http_admit. It then counts for the same holder
 * until it closes, even if it carries requests of others. */
#ifndef HTTP_ADMISSION_H
#define HTTP_ADMISSION_H

#include "base/slice.h"

struct account;
struct http_admission;
struct http_conn;

/* The account is borrowed. Other code may use it only between the two functions below. */
struct http_admission *http_admission_new(struct account *account, const char *name, int64_t limit);
void http_admission_free(struct http_admission *a); /* after all servers have stopped */
void http_admission_lock(struct http_admission *a);
void http_admission_unlock(struct http_admission *a);

bool http_needs_admission(const struct http_conn *c);
/* For a connection that needs admission. False: it is refused, and closes after the response to
 * its current request. An exempt one stays an arrival instead. This may close another connection,
 * but calls no hook except `counted`. */
bool http_admit(struct http_conn *c, struct slice principal, struct slice host, bool is_exempt);

#endif
