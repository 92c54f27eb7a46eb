/* The last records of a topic under another contract: how many would it refuse, and whose? */
#ifndef READ_SAMPLE_H
#define READ_SAMPLE_H

#include "kafkaclient/reader.h"
#include "policy/contract.h"

/* Does a change of this field ("/value/framing") change which records are refused? */
bool sample_depends_on(const char *pointer);

/* Appends a sentence. The contract is changed for the trial. 0, or an exit code after a message. */
int sample_topic(struct cli *c, struct document *now, uint64_t most, struct bytes *out,
                 int64_t *refused);

#endif
