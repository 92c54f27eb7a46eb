#include "events/expression/selection.h"

#include "base/mem.h"
#include "events/expression/decoder.h"

struct selection {
    struct expression_decoder decoder;
    struct stored_expression **condition; /* owned */
    size_t n, cap;
    struct err failure;
};

struct selection *selection_new(const struct expression_topic *t, struct slice expression,
                                struct err *err)
{
    struct selection *s = MEM_NEW(struct selection);
    expression_decoder_init(&s->decoder, t);
    if (selection_add(s, expression, err) == 0)
        return s;
    selection_free(s);
    return NULL;
}

int selection_add(struct selection *s, struct slice expression, struct err *err)
{
    struct stored_expression *e = stored_condition_new(&s->decoder.types, expression, err);
    if (!e)
        return ERR_INVALID;
    MEM_ROOM(s->condition, s->n, s->cap, 2);
    s->condition[s->n++] = e;
    return 0;
}

void selection_free(struct selection *s)
{
    if (!s)
        return;
    for (size_t i = 0; i < s->n; i++)
        stored_expression_free(s->condition[i]);
    expression_decoder_free(&s->decoder);
    mem_free(s->condition);
    mem_free(s);
}

/* As with &&, a condition that is false decides, even if another has failed. */
enum selection_result selection_test(struct selection *s, const struct expression_record *r,
                                     const char **why)
{
    enum selection_result result = SELECTION_YES;
    expression_decoder_begin(&s->decoder, r);
    for (size_t i = 0; i < s->n && result != SELECTION_NO; i++) {
        bool is_true = false;
        expression_decoder_prepare(&s->decoder, s->condition[i]);
        if (stored_condition_test(s->condition[i], &s->decoder.record, &is_true, &s->failure) != 0)
            result = SELECTION_FAILED;
        else if (!is_true)
            result = SELECTION_NO;
    }
    *why = result == SELECTION_FAILED ? s->failure.msg : NULL;
    return result;
}

int64_t selection_steps(const struct selection *s)
{
    return s->decoder.record.steps_used;
}
