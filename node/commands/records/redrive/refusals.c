#include "commands/records/redrive/refusals.h"

#include "base/mem.h"
#include "policy/delivery/dead_letter_reasons.h"
#include "policy/delivery/retry.h"

void redrive_refusals_add(struct redrive_refusals *all, struct slice text, int32_t n)
{
    size_t i = 0;
    if (n <= 0)
        return;
    all->n += (uint64_t)n;
    while (i < all->reasons_n && !slice_eq_str(text, all->reason[i].text))
        i++;
    if (i == REFUSAL_REASONS_MAX)
        return;
    if (i == all->reasons_n)
        all->reason[all->reasons_n++] =
            (struct refusal_reason){.text = mem_strndup((const char *)text.p, text.n)};
    all->reason[i].n += (uint64_t)n;
}

/* In the response to a redrive, batch_index is a number of records. */
void redrive_refusals_add_rejected(struct redrive_refusals *all,
                                   const struct wire_append_response *answer)
{
    for (int32_t i = 0; i < answer->record_errors_n; i++)
        redrive_refusals_add(all, answer->record_errors[i].batch_index_error_message,
                             answer->record_errors[i].batch_index);
}

void redrive_refusals_add_staying(struct redrive_refusals *all,
                                  const struct wire_queue_redrive_response *got)
{
    redrive_refusals_add(all, SLICE_LIT(DEAD_LETTER_MISSING),
                         got->missing - got->superseded - got->foreign - got->altered -
                             got->filtered);
    redrive_refusals_add(all, SLICE_LIT(DEAD_LETTER_FOREIGN), got->foreign);
    redrive_refusals_add(all, SLICE_LIT(DEAD_LETTER_ALTERED), got->altered);
    redrive_refusals_add(all, SLICE_LIT(DEAD_LETTER_FILTERED), got->filtered);
}

void redrive_refusals_add_forgotten(struct redrive_refusals *all, int32_t n)
{
    redrive_refusals_add(all, SLICE_LIT(DEAD_LETTER_SUPERSEDED "; to deliver it, add --overwrite"),
                         n);
}

void redrive_refusals_free(struct redrive_refusals *all)
{
    for (size_t i = 0; i < all->reasons_n; i++)
        mem_free(all->reason[i].text);
}
