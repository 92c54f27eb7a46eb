/* Reads lines of an audit log. */
#ifndef AUDIT_LINES_H
#define AUDIT_LINES_H

#include "audit/audit.h"

/* Removes the first complete line from *text. The line has no newline. */
bool audit_take_line(struct slice *text, struct slice *line);
/* The number, hash and time that a line states, without verifying them. */
bool audit_line_head(struct slice line, struct audit_head *head, int64_t *time_ms);
void audit_put_hash(struct json_writer *w, const char *name, const struct audit_head *head);

#endif
