#include "events/read/expression_filter.h"

#include "catalogue/masks/view_assignment.h"
#include "catalogue/masks/view_mask.h"
#include "policy/expression/assignment.h"

#include <inttypes.h>

/* ---- compiling ---- */

/* *out stays NULL if the filter has no expression. */
static int compile_terms(const struct filter *f, struct read_topic *t, struct selection **out,
                         struct err *err)
{
    const struct expression_topic topic = {.values = &t->decoder.values,
                                           .contract = t->origin ? t->origin->contract : NULL,
                                           .origin = t->decoder.origin,
                                           .kind = t->decoder.kind};
    int rc = 0;
    for (const struct filter_term *term = f->first; term && rc == 0; term = term->next)
        if (term->kind == FILTER_EXPRESSION)
            rc = selection_add(out, &topic, term->value, err);
    return rc == 0 ? 0 : err_wrap(err, "where, for %.*s", SLICE_FMT(t->decoder.topic));
}

int expression_filter_check(const struct filter *f, const struct view *v,
                            const struct view_topic *t, struct err *err)
{
    const struct filter_term *term = f->first;
    while (term && term->kind != FILTER_EXPRESSION)
        term = term->next;
    if (!term)
        return 0;
    struct read_topic *topic = read_topic_new(NULL, v, &t->id);
    struct selection *selection = NULL;
    int rc = compile_terms(f, topic, &selection, err);
    selection_free(selection);
    read_topic_free(topic);
    return rc;
}

/* ---- what expressions read ---- */

struct scope_check {
    const struct ticket *ticket;
    const char *excess; /* the first part that the ticket does not return; NULL: none */
};

static void check_item_scope(void *arg, struct slice item)
{
    struct scope_check *c = arg;
    const struct ticket *t = c->ticket;
    bool is_key = slice_starts(item, SLICE_LIT("key"));
    bool is_header = slice_starts(item, SLICE_LIT("header:"));
    if (is_key && t->withholds & TICKET_KEYS)
        c->excess = "this filter needs a ticket with include=keys";
    else if (is_header && t->withholds & TICKET_HEADERS)
        c->excess = "this filter needs a ticket with include=headers";
    else if (!is_key && !is_header && t->filter.has_fields && !filter_returns(&t->filter, item))
        c->excess = "the ticket does not cover these fields";
}

/* An expression with a syntax error reads nothing, and is rejected when it is compiled. */
static const char *find_excess(const struct filter *f, const struct ticket *ticket)
{
    struct scope_check check = {.ticket = ticket};
    struct arena a = {0};
    for (const struct filter_term *term = f->first; term; term = term->next)
        if (term->kind == FILTER_EXPRESSION)
            (void)expression_list_items(term->value, &a, check_item_scope, &check);
    arena_free(&a);
    return check.excess;
}

struct mask_check {
    const struct view_mask *mask;
    bool is_masked;
};

static void check_item_mask(void *arg, struct slice item)
{
    struct mask_check *c = arg;
    c->is_masked |= item.p[0] == '/' ? view_mask_hides_from_filter(c->mask, item)
                                     : view_mask_hides_read_item(c->mask, item);
}

bool expression_filter_is_masked(struct slice expression, const struct view_mask *mask)
{
    struct mask_check check = {.mask = mask};
    struct arena a = {0};
    (void)expression_list_items(expression, &a, check_item_mask, &check);
    arena_free(&a);
    return check.is_masked;
}

bool expression_filter_open(struct expression_filter *f, const struct read_request *r,
                            struct read_topic *const *topic, struct read_problem *problem)
{
    const char *excess = r->ticket ? find_excess(&r->query.filter, r->ticket) : NULL;
    struct err err = {0};
    if (excess) {
        read_problem_set(problem, 403, "ticket.scope", "%s", excess);
        return false;
    }
    for (size_t i = 0; i < r->topics_n; i++) {
        if ((r->ticket && compile_terms(&r->ticket->filter, topic[i], &f->of_ticket[i], &err)) ||
            compile_terms(&r->query.filter, topic[i], &f->of_query[i], &err)) {
            read_problem_set(problem, 400, "query.invalid", "%s", err.msg);
            return false;
        }
    }
    return true;
}

void expression_filter_free(struct expression_filter *f)
{
    for (size_t i = 0; i < READ_TOPICS_MAX; i++) {
        selection_free(f->of_ticket[i]);
        selection_free(f->of_query[i]);
    }
    bytes_free(&f->failure);
}

/* ---- records ---- */

static enum selection_result test_record(struct expression_filter *f, struct selection *s,
                                         struct item_ref r, const char **why)
{
    const struct expression_record record = {&r.record->wire, r.chunk->partition, r.record->offset,
                                             r.record->time_ms};
    if (!s)
        return SELECTION_YES;
    selection_use_values(s, &r.decoder->values); /* they change with the reader's clearance */
    enum selection_result result = selection_test(s, &record, why);
    f->steps += (size_t)selection_steps(s);
    return result;
}

/* If the ticket's expression fails, its holder learns only that. */
bool expression_filter_matches(struct expression_filter *f, size_t topic, struct item_ref r)
{
    const char *why = NULL;
    enum selection_result of_ticket = test_record(f, f->of_ticket[topic], r, &why);
    enum selection_result result =
        of_ticket == SELECTION_YES ? test_record(f, f->of_query[topic], r, &why) : of_ticket;
    if (result != SELECTION_FAILED)
        return result == SELECTION_YES;
    f->has_news = true;
    if (f->failed++ > 0)
        return false;
    if (of_ticket == SELECTION_FAILED)
        bytes_add_str(&f->failure, "the ticket's expression has failed");
    else
        bytes_printf(&f->failure, "%.*s/%d/%" PRId64 ": %s", SLICE_FMT(r.decoder->topic),
                     r.chunk->partition, r.record->offset, why);
    return false;
}

size_t expression_filter_take_steps(struct expression_filter *f)
{
    size_t steps = f->steps;
    f->steps = 0;
    return steps;
}

void expression_filter_put_failures(const struct expression_filter *f, struct json_writer *w)
{
    if (f->failed == 0)
        return;
    json_member_int(w, "where_failed", f->failed);
    json_member_text(w, "where_error", bytes_slice(&f->failure));
}
