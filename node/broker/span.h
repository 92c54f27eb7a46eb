/* What happened to one produced batch, for tracing (EFFECT_SPAN). The shell finds the records that
 * have a sampled traceparent, away from the data thread. */
#ifndef BROKER_SPAN_H
#define BROKER_SPAN_H

#include "policy/verdict.h"

enum { SPAN_VERDICTS_MAX = 1000 }; /* of one batch */

enum span_outcome { SPAN_REJECTED, SPAN_QUARANTINED, SPAN_SHADOW };

/* Has no detail, because that may quote a value. */
struct span_verdict {
    int32_t index; /* of the record; -1: all records */
    enum span_outcome outcome;
    enum verdict_code code;
    struct slice rule, path;
};

/* Times are on the broker's steady clock; 0: the batch did not get that far. */
struct span_times {
    int64_t arrived_ms, validated_ms, appended_ms, answered_ms;
};

struct batch_span {
    struct slice batch; /* as it arrived */
    struct slice topic, principal, client_id;
    int32_t partition;
    uint64_t contract_version; /* 0: none */
    int16_t error;
    int64_t base_offset; /* -1: the offsets of the records do not follow from it */
    int64_t time_ms;     /* wall clock at times.answered_ms */
    struct span_times times;
    struct span_verdict *verdict; /* ascending by index */
    size_t verdicts_n;
    bool verdicts_cut; /* nothing is known of the records after the last verdict */
};

#endif
