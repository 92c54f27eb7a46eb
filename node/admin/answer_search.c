/* This node's part of a search for a person's records. */
#include "admin/ask.h"

#include "base/mem.h"
#include "trace/thread/tracer.h"

struct search_ask {
    struct tracer_job job; /* must be the first member */
    struct ask *ask;
};

static void on_search_reported(struct tracer_job *job, const struct err *err)
{
    struct ask *a = ((struct search_ask *)job)->ask;
    mem_free(job);
    ask_done(a, err);
}

void answer_search(struct ask *a)
{
    struct search_ask *x = MEM_NEW(struct search_ask);
    x->ask = a;
    x->job = (struct tracer_job){
        .search = a->question->search, .report = &a->reply->body, .done = on_search_reported};
    tracer_submit(a->config->tracer, &x->job);
}
