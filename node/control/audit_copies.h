/* Keeps this node's files of other sites' audit logs up to date with the catalogue, and serves
 * pages to a standby. For the control thread, unless stated otherwise. */
#ifndef CONTROL_AUDIT_COPIES_H
#define CONTROL_AUDIT_COPIES_H

#include "control/internal.h"

void copies_open(struct control *c);
void copies_free(struct control *c);
void copies_record(struct control *c, struct slice page); /* of an entry that was just applied */
void copies_tick(struct control *c, int64_t now_ms);
int copies_sync(struct control *c); /* from any thread; 0 or -errno */
bool copies_are_damaged(const struct control *c);
void copies_read_page(struct control *c, struct call *call); /* takes a REQUEST_AUDIT_READ */

#endif
