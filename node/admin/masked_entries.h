/* Keeps searches of the ledger from revealing personal data. The broker redacts the entries of a
 * masked topic before they are stored, but those from before the mask are redacted only here. The
 * ledger also has the hashes of IDs from marked fields, which only a cleared caller may search. */
#ifndef ADMIN_MASKED_ENTRIES_H
#define ADMIN_MASKED_ENTRIES_H

#include "auditstore/ledger.h"
#include "base/json.h"

/* Rewrites the entries of masked topics among the JSON objects in *entries, which are separated by
 * commas, and removes those of held topics. Returns false, and leaves none, if they cannot be
 * parsed. */
bool masked_entries_redact(const struct view *v, const struct caller *c, struct bytes *entries);

/* Lists of topics, as in ledger_query.topics. The last two have no bytes if they have no topic. */
struct masked_search {
    struct bytes by_any_id;
    struct bytes by_header;  /* only by the IDs in well-known headers */
    struct bytes changed;    /* those of by_any_id that may have outdated entries */
    bool hides_some;         /* IDs are hidden from the caller; otherwise ignore the lists */
    bool hides_headers;      /* some topic is in neither list */
    bool hides_a_quarantine; /* the caller lacks clearance for one */
};

/* Divides `topics` (NULL p: all) by what the caller may search them for. */
void masked_search_init(struct masked_search *s, const struct view *v, const struct caller *c,
                        struct slice topics);
void masked_search_free(struct masked_search *s);
/* Is the entry from before the contract of a topic that is masked for the caller? Its IDs are then
 * those of an unknown `index`, which may have had a field that is marked now. */
bool masked_entry_is_outdated(const struct view *v, const struct caller *c,
                              const struct json_doc *doc, uint32_t entry);

#endif
