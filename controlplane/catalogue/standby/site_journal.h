/* The keys of the copied rows that recent entries wrote or deleted. The journal is only in memory.
 * Every node has the same keys, in the same order, for the versions that its journal covers. */
#ifndef CATALOGUE_SITE_JOURNAL_H
#define CATALOGUE_SITE_JOURNAL_H

#include "catalogue/internal.h"

struct site_journal {
    uint64_t after_version; /* it covers all later ones */
    struct journal_note {
        uint64_t version;
        size_t at; /* in `keys` */
    } * note;
    size_t n, cap;
    struct bytes keys;
};

void journal_open(struct catalogue *c); /* unless it is open */
void journal_close(struct catalogue *c);
/* For the entry that is being applied. Does nothing unless the journal is open. */
void journal_note(struct catalogue *c, const struct row *r);
/* The first note with a higher version. */
size_t journal_find(const struct site_journal *j, uint64_t version);
struct slice journal_key(const struct site_journal *j, size_t i);

#endif
