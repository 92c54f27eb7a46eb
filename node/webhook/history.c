#include "webhook/history.h"

#include "base/codec.h"

static void add(struct attempt_ring *r, const struct attempt *a)
{
    r->item[r->n++ % HISTORY_ATTEMPTS] = *a;
}

void webhook_history_add(struct webhook_history *h, const struct attempt *a)
{
    add(&h->attempts, a);
    if (a->outcome != ATTEMPT_POSTPONED)
        h->is_failing = a->outcome == ATTEMPT_FAILED;
    if (a->outcome == ATTEMPT_DELIVERED)
        h->delivered += a->records;
    else
        add(&h->failures, a);
}

const char *webhook_history_last_error(const struct webhook_history *h)
{
    return h->failures.n ? h->failures.item[(h->failures.n - 1) % HISTORY_ATTEMPTS].error : NULL;
}

static void put_ring(struct json_writer *w, const char *name, const struct attempt_ring *r)
{
    static const char *const outcomes[] = {[ATTEMPT_DELIVERED] = "delivered",
                                           [ATTEMPT_FAILED] = "failed",
                                           [ATTEMPT_POSTPONED] = "postponed"};
    json_name(w, name);
    json_begin_array(w);
    for (uint64_t i = 0; i < r->n && i < HISTORY_ATTEMPTS; i++) {
        const struct attempt *a = &r->item[(r->n - 1 - i) % HISTORY_ATTEMPTS];
        json_begin_object(w);
        json_member_time(w, "time", a->time_ms);
        json_member_cstr(w, "id", a->id);
        json_member_int(w, "partition", a->partition);
        json_member_int(w, "offset", a->offset);
        json_member_int(w, "records", a->records);
        json_member_int(w, "attempt", a->number);
        json_member_known(w, "status", a->status ? a->status : -1);
        json_member_int(w, "duration_ms", a->duration_ms);
        json_member_cstr(w, "outcome", outcomes[a->outcome]);
        json_member_text(w, "error", slice_str(a->error));
        json_end_object(w);
    }
    json_end_array(w);
}

void webhook_history_write(const struct webhook_history *h, struct json_writer *w)
{
    json_member_int(w, "delivered", h->delivered);
    json_member_int(w, "failed", (int64_t)h->failures.n);
    json_member_int(w, "filtered", h->filtered);
    put_ring(w, "attempts", &h->attempts);
    put_ring(w, "failures", &h->failures);
}
