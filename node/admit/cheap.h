/* Decides which batches the data thread validates itself, because the handover to the pool would
 * cost more. The work for such a batch is bounded whatever it contains: it is small, also after
 * decompression, and needs no rule, signature, backtracking or compilation. */
#ifndef ADMIT_CHEAP_H
#define ADMIT_CHEAP_H

#include "admit/admit.h"

enum {
    CHEAP_BYTES = 16 << 10, /* of a batch, and of its decompressed records */
    CHEAP_RECORDS_MAX = 32,
    CHEAP_TOPICS_MAX = 256,
    CHEAP_TIME_PART = 8,      /* of the thread's time, at most */
    CHEAP_BURST_NS = 1000000, /* that it can save up */
};

/* Zero-initialize. */
struct cheap_batches {
    struct cheap_topic {
        uintptr_t address; /* of the view_topic */
        uint64_t view_version;
        bool is_cheap;
    } topic[CHEAP_TOPICS_MAX];
    uint64_t paid_ns; /* when the time that was used has been earned */
};

/* Call with each validated job. A topic qualifies only after one of its batches was accepted under
 * the same view, because its schemas are compiled on first use. */
void cheap_note(struct cheap_batches *c, const struct admit_job *job);
/* The two tests of a job. The first takes constant time, and the second reads the records. */
bool cheap_is_candidate(const struct cheap_batches *c, const struct admit_job *job,
                        uint64_t now_ns);
bool cheap_records_qualify(const struct admit_job *job, struct admit_scratch *scratch);
/* Accounts for the time of the second test and of the validation. */
void cheap_charge(struct cheap_batches *c, uint64_t took_ns, uint64_t now_ns);

#endif
