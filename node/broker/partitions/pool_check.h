/* Has the validation pool verify the large ranges of fetches (log/range_check.h). */
#ifndef BROKER_PARTITIONS_POOL_CHECK_H
#define BROKER_PARTITIONS_POOL_CHECK_H

#include "broker/pending.h"
#include "log/range_check.h"

enum { POOL_CHECK_ENDED = 1, POOL_CHECK_NEEDS_LOADING };
enum { POOL_CHECK_BACKLOG = 4 }; /* with this many batches in the pool, no range goes there */

bool pool_check_suits(const struct broker *b, const struct plog_range *r);
/* Takes the check, and returns false if it is NULL. `read`, unless NULL, completes with one of the
 * statuses above. */
bool pool_check_start(struct broker *b, struct range_check *check, struct broker_read *read);

#endif
