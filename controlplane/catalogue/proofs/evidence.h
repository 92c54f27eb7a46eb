/* What the catalogue contributes to the proof of a record (proof/proof.h). */
#ifndef CATALOGUE_EVIDENCE_H
#define CATALOGUE_EVIDENCE_H

#include "catalogue/catalogue.h"

/* Appends {"key":...,"history":[...]}. The key is null if it never existed, and is found even if
 * its producer was deleted. The history is empty if the topic does not exist. Without
 * `is_current`, the evidence is marked as unconfirmed. */
void catalogue_evidence(struct catalogue *c, struct slice topic, struct slice kid, bool is_current,
                        struct bytes *out);

/* The row of `meta` whose number is the time of the backup from which the key was restored. */
struct row;
struct row evidence_restored_key_row(struct slice kid, struct arena *a);

/* Writes a member with the registered schema that the value names under this framing or, without
 * framing, one under which it is valid. Writes nothing unless that schema belongs to the contract
 * of t, which may be NULL. */
void view_put_record_schema(const struct view *v, const struct view_topic *t, enum framing framing,
                            const struct judge_record *r, const char *member,
                            struct json_writer *w);

#endif
