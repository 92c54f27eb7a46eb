/* A leader that is elected while no in-sync replica serves ends an *outage*, and skips leader
 * epochs (placing_skip_epochs). Only such a leader can have started from a disk snapshot, and the
 * gap shows in every log that is copied from its log. */
#ifndef CATALOGUE_OUTAGE_H
#define CATALOGUE_OUTAGE_H

enum { OUTAGE_SKIP_LEAST_EPOCHS = 100 };

#endif
