/* The unused groups and transactional IDs in this node's coordinators. */
#include "admin/ask.h"

#include "base/codec.h"
#include "base/mem.h"
#include "broker/unused.h"

static void put_found(struct json_writer *w, const char *name, const struct broker_unused_found *f)
{
    json_name(w, name);
    json_begin_object(w);
    json_member_int(w, "count", f->n);
    json_name(w, "examples");
    json_begin_array(w);
    for (int64_t i = 0; i < f->n && i < BROKER_UNUSED_EXAMPLES; i++)
        json_put_string(w, bytes_slice(&f->example[i]));
    json_end_array(w);
    json_end_object(w);
}

/* On the data thread. */
static void with_result(void *arg, int16_t error, const struct broker_unused *u)
{
    struct ask *a = arg;
    struct json_writer w;
    struct err err;
    char time[TIME_TEXT_SIZE];
    if (error) {
        err_set(&err, ERR_UNAVAILABLE, "too many such requests are in progress: try again");
        ask_done(a, &err);
        return;
    }
    json_writer_init(&w, &a->reply->body);
    json_begin_object(&w);
    duration_text(u->for_ms, time);
    json_member_cstr(&w, "for", time);
    put_found(&w, "groups", &u->groups);
    put_found(&w, "transactional_ids", &u->ids);
    json_member_int(&w, "examined", u->coordinators);
    json_member_bool(&w, "more", u->has_more);
    json_end_object(&w);
    ask_done(a, NULL);
}

void answer_unused(struct ask *a)
{
    const struct api_unused *q = &a->question->unused;
    struct broker_unused *u = MEM_NEW(struct broker_unused);
    bytes_add_slice(&u->who, q->principal);
    u->for_ms = q->for_ms;
    u->deletes = q->deletes;
    runtime_delete_unused(a->config->runtime, u, with_result, a);
}
