/* Reads lines of an audit log. */
#ifndef AUDIT_LINES_H
#define AUDIT_LINES_H

#include "audit/audit.h"

/* For the logs that a cluster has copied from other sites. */
enum {
    AUDIT_COPIES_MAX = 64,
    AUDIT_COPY_ID_SIZE = 65,
    AUDIT_COPY_NAME_SIZE = AUDIT_COPY_ID_SIZE + 12,
};

/* Removes the first complete line from *text. The line has no newline. */
bool audit_take_line(struct slice *text, struct slice *line);
/* The number, hash and time that a line states, without verifying them. */
bool audit_line_head(struct slice line, struct audit_head *head, int64_t *time_ms);
void audit_put_hash(struct json_writer *w, const char *name, const struct audit_head *head);
/* Lists of several logs give each copied entry the first member "site". This appends such an
 * entry. The name must need no escaping. */
void audit_add_with_site(struct bytes *out, const char *site, struct slice object);

#endif
