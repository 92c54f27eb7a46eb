/* Decodes a stored record as far as expressions need it. Internal to this directory. */
#ifndef EVENTS_EXPRESSION_DECODER_H
#define EVENTS_EXPRESSION_DECODER_H

#include "events/expression/selection.h"
#include "policy/expression/stored_expression.h"

struct expression_decoder {
    struct expression_topic topic; /* its contract, like `types`, is only for compiling */
    struct stored_types types;
    enum contract_window window;
    struct bytes origin;
    struct stored_record record; /* borrows from the record that was last begun */
    struct sign_record whole;
    unsigned has[2]; /* by is_key: a set of stored_need */
    struct bytes shown[2], reason;
};

/* The decoder must not move afterwards. */
void expression_decoder_init(struct expression_decoder *d, const struct expression_topic *t);
void expression_decoder_free(struct expression_decoder *d);

/* The topic's `values` must not be used for another record until the last call for this one. */
void expression_decoder_begin(struct expression_decoder *d, const struct expression_record *r);
void expression_decoder_decode(struct expression_decoder *d, bool is_key, enum stored_need need);
void expression_decoder_prepare(struct expression_decoder *d, const struct stored_expression *e);

#endif
