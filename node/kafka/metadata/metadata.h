/* What other handlers use of Metadata's automatic creation of topics. */
#ifndef KAFKA_METADATA_H
#define KAFKA_METADATA_H

#include "kafka/handlers.h"

/* Creates the missing retry topics among `names`, as a Metadata request for them would, but does
 * not wait for the result. */
void metadata_create_retry_topics(struct broker *b, const struct request_row *row,
                                  const struct slice *names, int32_t n);

#endif
