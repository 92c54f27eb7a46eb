/* The topics of a full Metadata response under the current view, encoded once for each version that
 * clients have used. kafka/metadata_all.c fills and reads them. */
#ifndef BROKER_SESSIONS_TOPIC_LISTS_H
#define BROKER_SESSIONS_TOPIC_LISTS_H

#include "base/bytes.h"

enum { TOPIC_LISTS_VERSIONS = 16 };

struct topic_lists {
    struct bytes of_version[TOPIC_LISTS_VERSIONS]; /* owned; empty: not encoded yet */
};

static inline void topic_lists_clear(struct topic_lists *lists)
{
    for (size_t i = 0; i < TOPIC_LISTS_VERSIONS; i++)
        bytes_free(&lists->of_version[i]);
}

#endif
