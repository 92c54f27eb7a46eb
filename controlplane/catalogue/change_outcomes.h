/* The texts in ended_change.outcome that programs rely on. They are stored, so they cannot change.
 */
#ifndef CATALOGUE_CHANGE_OUTCOMES_H
#define CATALOGUE_CHANGE_OUTCOMES_H

/* Follows the approver's name. */
#define CHANGE_OUTCOME_APPLIED " approved it, and it was applied"

#endif
