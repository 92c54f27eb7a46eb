/* The audit record of an export of a person's records, or of a search for them. */
#include "decide/decisions.h"

enum { NAMED_TOPICS_MAX = 200 };

/* The request lists the topics, as names without values, and then further details. */
void decide_personal_read(struct plan *p)
{
    const struct request_audit *topics = &p->r->audit;
    struct json_writer w;
    struct row now;
    plan_set_action(p, slice_eq_str(p->r->name, "personal.searched") ? "personal.searched"
                                                                     : "personal.exported");
    size_t n = topics->values_n;
    for (; n > 0 && topics->value[n - 1].value.n > 0; n--) {
        plan_add_detail(p, ",\"%.*s\":", SLICE_FMT(topics->value[n - 1].name));
        plan_detail_writer(p, &w);
        json_put_string(&w, topics->value[n - 1].value);
    }
    plan_add_detail(p, ",\"topic_count\":%zu,\"topics\":", n);
    plan_detail_writer(p, &w);
    json_begin_array(&w);
    for (size_t i = 0; i < n && i < NAMED_TOPICS_MAX; i++)
        json_put_string(&w, topics->value[i].name);
    json_end_array(&w);
    /* An entry without a fact would not be audited. */
    bool found = meta_get(p->c, meta_name(META_KEY_AUDITED), &now);
    struct row row = meta_row(META_KEY_AUDITED, p->r->now_ms, slice_str(p->action));
    facts_put(&p->facts, &row, found ? now.rev : 0);
}
