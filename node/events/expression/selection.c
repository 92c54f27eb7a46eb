#include "events/expression/selection.h"

#include "base/mem.h"
#include "events/expression/decoder.h"

struct selection_term {
    struct stored_expression *expression; /* owned */
};

struct selection {
    struct expression_decoder decoder;
    struct selection_term *term; /* owned */
    size_t n, cap;
    struct err failure;
};

int selection_add(struct selection **selection, const struct expression_topic *t,
                  struct slice expression, struct err *err)
{
    if (!*selection) {
        *selection = MEM_NEW(struct selection);
        expression_decoder_init(&(*selection)->decoder, t);
    }
    struct selection *s = *selection;
    struct stored_expression *e = stored_condition_new(&s->decoder.types, expression, err);
    if (!e)
        return ERR_INVALID;
    MEM_ROOM(s->term, s->n, s->cap, 2);
    s->term[s->n++].expression = e;
    return 0;
}

void selection_free(struct selection *s)
{
    if (!s)
        return;
    for (size_t i = 0; i < s->n; i++)
        stored_expression_free(s->term[i].expression);
    expression_decoder_free(&s->decoder);
    mem_free(s->term);
    mem_free(s);
}

void selection_use_values(struct selection *s, struct values *values)
{
    s->decoder.topic.values = values;
}

/* As with &&, a condition that is false decides, even if another has failed. */
enum selection_result selection_test(struct selection *s, const struct expression_record *r,
                                     const char **why)
{
    enum selection_result result = SELECTION_YES;
    expression_decoder_begin(&s->decoder, r);
    for (size_t i = 0; i < s->n && result != SELECTION_NO; i++) {
        bool is_true = false;
        expression_decoder_prepare(&s->decoder, s->term[i].expression);
        if (stored_condition_test(s->term[i].expression, &s->decoder.record, &is_true,
                                  &s->failure) != 0)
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
