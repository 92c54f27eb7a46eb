/* Bugs of records that are stored once; exact_plant.h lists them. */
#include "harness/exact_plant.h"

#include "broker/partitions/once/once.h"
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/once/once_summary.h"
#include "broker/partitions/once/reused.h"
#include "broker/partitions/resent.h"

WRAPPED(int, admit_ids, const struct wire_batch *batch, const struct contract *c,
        struct admit_scratch *scratch, admit_id_seen seen, void *arg, struct err *err)
{
    return exact_planted(PLANT_IDS_NOT_READ) ? 0
                                             : __real_admit_ids(batch, c, scratch, seen, arg, err);
}

WRAPPED(void, once_memory_truncated, struct broker *b, struct partition *p)
{
    if (!exact_planted(PLANT_IDS_OUTLIVE_TRUNCATION))
        __real_once_memory_truncated(b, p);
    else if (p->once && p->once->known_to > plog_end_offset(p->log))
        p->once->known_to = plog_end_offset(p->log);
}

WRAPPED(int64_t, once_stamp, const struct broker *b, const struct partition *p, int64_t max_ms)
{
    return exact_planted(PLANT_IDS_BY_RECORD_TIME) ? max_ms : __real_once_stamp(b, p, max_ms);
}

WRAPPED(enum once_asked, once_ask, struct broker *b, struct produce_part *part)
{
    enum once_asked asked = __real_once_ask(b, part);
    return exact_planted(PLANT_SILENCE_IS_NO) && asked == ONCE_ASKED_TIMED_OUT ? ONCE_ASKED_ALL
                                                                               : asked;
}

WRAPPED(void, once_serve_queries, struct broker *b, struct peer_incoming *in)
{
    enum { MOST = 8 };
    const struct topic_row *t = topic_by_name(b, SLICE_LIT("x.wide"));
    struct produce_part *first[MOST] = {0};
    int32_t n = t && exact_planted(PLANT_QUESTION_NOT_SEEN) ? t->partitions_n : 0;
    for (int32_t i = 0; i < n && i < MOST; i++) {
        if (t->partition[i]) {
            first[i] = t->partition[i]->admission.first;
            t->partition[i]->admission.first = NULL;
        }
    }
    __real_once_serve_queries(b, in);
    for (int32_t i = 0; i < n && i < MOST; i++)
        if (first[i])
            t->partition[i]->admission.first = first[i];
}

WRAPPED(void, once_summary_add, struct broker *b, struct topic_row *t, int32_t partition,
        struct slice ids, bool uses_home)
{
    __real_once_summary_add(b, t, partition,
                            exact_planted(PLANT_SUMMARY_NOT_FED) ? SLICE_NULL : ids, uses_home);
}

WRAPPED(enum once_result, reused_keep, struct broker *b, struct produce_part *part,
        const int32_t *index, size_t n, const char **why)
{
    return exact_planted(PLANT_REUSED_ID_DROPPED) ? ONCE_STORE
                                                  : __real_reused_keep(b, part, index, n, why);
}

WRAPPED(enum resent_result, resent_check, struct broker *b, const struct produce_part *part,
        struct slice bytes, struct resent_copy *out)
{
    return exact_planted(PLANT_RENUMBERED_STORED) ? RESENT_NO
                                                  : __real_resent_check(b, part, bytes, out);
}
