/* Validates a retry or a dead letter by the terms that its topic has enforced before, because the
 * topic may have accepted the record under these. Internal to the module. */
#ifndef ADMIT_EARLIER_H
#define ADMIT_EARLIER_H

#include "admit/admit.h"

/* Does an earlier version accept the record? `current` has rejected it, and gives the topic, the
 * sender and the time. is_masked: the record has been masked by the topic (written_back.h). */
bool admit_earlier_accepts(const struct view_judging *current, const struct judge_record *rec,
                           bool is_masked, struct judge_scratch *scratch);

#endif
