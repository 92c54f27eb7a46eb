/* The last records of a topic under another contract: how many would it refuse, and whose? */
#ifndef READ_SAMPLE_H
#define READ_SAMPLE_H

#include "operator/reader.h"
#include "policy/contract.h"

/* Appends a sentence. 0, or an exit code after a message. */
int sample_topic(struct kafka *k, const struct document *now, const struct schema *schema,
                 uint64_t most, struct bytes *out, int64_t *refused);

#endif
