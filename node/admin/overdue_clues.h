/* What this node's groups, queues and ledger know about overdue records. */
#ifndef ADMIN_OVERDUE_CLUES_H
#define ADMIN_OVERDUE_CLUES_H

#include "api/overdue/overdue.h"

struct ask;

/* Completes the request with an overdue_page that has the clues of each record, in the same order.
 * Takes the arena, which owns the records. */
void overdue_clues_find(struct ask *a, struct body_overdue_record_array records,
                        struct arena arena);

#endif
