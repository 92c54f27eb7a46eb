/* The state of one validation, shared by validate.c and fault.c. */
#ifndef PROTOBUF_RUN_H
#define PROTOBUF_RUN_H

#include "protobuf/internal.h"
#include "protobuf/wire.h"

/* An open message. */
struct frame {
    const struct proto_message *message;
    const struct proto_field *field; /* its field in the parent frame; NULL: unknown */
    const uint8_t *at;               /* its tag in the parent frame */
    const uint8_t *start, *end;
    uint32_t group;   /* field number of its end tag; 0: length-delimited */
    uint32_t missing; /* required fields not yet seen */
    uint32_t bits;    /* offset in the scratch of its required-field bitmap */
};

struct run {
    struct wire w;
    const uint8_t *start, *end; /* of the value; w ends with the current message */
    const struct proto_message *root;
    struct proto_scratch *scratch;
    struct frame *frame;
    uint32_t frames_n;
    enum schema_verdict verdict;
    struct schema_problem *problem;
    size_t max, found;
};

/* Records a problem with field f (NULL: the message) of the top frame, at position `at`. Returns
 * whether validation can continue. */
bool proto_fault(struct run *v, enum schema_verdict verdict, const struct proto_field *f,
                 const uint8_t *at, const char *rule, const char *fmt, ...)
    __attribute__((cold, format(printf, 6, 7)));

#endif
