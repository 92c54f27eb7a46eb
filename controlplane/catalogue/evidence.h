/* What the catalogue contributes to the proof of a record (proof/proof.h). */
#ifndef CATALOGUE_EVIDENCE_H
#define CATALOGUE_EVIDENCE_H

#include "catalogue/catalogue.h"

/* Appends {"key":...,"history":[...]}. The key is null if it never existed, and is found even if
 * its producer was deleted. The history is empty if the topic does not exist. */
void catalogue_evidence(struct catalogue *c, struct slice topic, struct slice kid,
                        struct bytes *out);

#endif
