/* Finds the members of a request whose data would be lost, because the parsers do not read them.
 * Any other member that is not read is ignored. */
#ifndef EVENTS_SEND_MEMBERS_H
#define EVENTS_SEND_MEMBERS_H

#include "events/send/parse.h"

/* Each list `known` has the members that are read, first the one with the data, and ends with NULL.
 */

/* Missing data is null, and a null value deletes its key. Beside an unknown member that could hold
 * it, the data is more likely misplaced. Returns a message in the arena that says so, or NULL. */
const char *send_misplaced_data(struct send_parser *p, uint32_t object, const char *const *known);
void send_fail_if_misplaced(struct send_parser *p, struct send_record *r, uint32_t object,
                            const char *const *known);

/* Whether the node is an object that gives a known member two different values. */
bool send_is_ambiguous(const struct json_doc *doc, uint32_t object, const char *const *known);
void send_fail_if_ambiguous(struct send_parser *p, struct send_record *r, uint32_t object,
                            const char *const *known);

/* Returns the name of a member of the body that could add to the array of records beside it, or be
 * a default that changes one of them; otherwise NULL. */
const char *send_member_beside_list(const struct send_parser *p, uint32_t list);

#endif
