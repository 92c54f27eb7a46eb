/* Who has which access in one state of the catalogue. It is found by trying every combination with
 * the checks that brokers use, and owes nothing to the code that decides approvals. */
#ifndef TEST_APPROVALS_OBSERVATION_H
#define TEST_APPROVALS_OBSERVATION_H

#include "company.h"

#include "base/map.h"

/* Topics, then groups, then transactional IDs. */
enum { RESOURCES = TOPIC_NAMES + 2 * GROUP_NAMES };

/* Further bits beside those of enum access_operation. */
enum {
    HAS_CLEARANCE = 1 << ACCESS_OPERATIONS_END,
    PASSES_AS_WRITER = HAS_CLEARANCE << 1, /* unsigned records pass the contract */
};

struct permissions {
    uint16_t of[PEOPLE][HOSTS][RESOURCES];
};

struct observed_topic {
    enum company_team owner;  /* of the topic, or else of its prefix */
    enum company_team keeper; /* of a deleted topic of this name that can still be undeleted */
    bool exists, is_masked;
    int kind, kept_kind; /* of pseudonym; -1: none */
};

struct observation {
    const struct view *view; /* a counted reference */
    struct permissions effective;
    /* What Grants allow and deny, each regardless of the other, and with the witnesses as the only
     * members. A Grant that has no effect now has one when a deny or a membership ends. */
    struct permissions granted, denied;
    struct permissions denied_by_administrators;
    unsigned teams[PEOPLE]; /* as bits */
    struct observed_topic topic[TOPIC_NAMES];
};

/* Takes the reference to the view. `administrators` has the names of their Grants as keys. */
void observation_take(struct observation *o, const struct view *v,
                      const struct map *administrators);
const char *resource_name(size_t resource);
enum access_resource resource_type(size_t resource);
enum company_team resource_owner(const struct observation *o, size_t resource);
enum company_team team_of(struct slice name);
int topic_of(struct slice name); /* -1: it is none of topic_names */

#endif
