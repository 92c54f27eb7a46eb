/* A resync replaces a site's changes of history before its logs are truncated. A local row keeps
 * the replaced changes, because a failover in between must know where such a log branched off. */
#ifndef CATALOGUE_ABANDONED_H
#define CATALOGUE_ABANDONED_H

/* And the partition. The value has "first epoch:last epoch:offset," for each, the newest first. */
#define TOPIC_ABANDONED "~site/abandoned/"

#endif
