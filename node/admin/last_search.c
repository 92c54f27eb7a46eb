#include "admin/internal.h"

#include "base/backoff.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "threads/thread.h"

#include <sys/random.h>

enum { LOOK_MS = 500, PAUSE_MAX_MS = 15000, WARN_EVERY_MS = 60000 };
/* The pause after a search of gaps is at least GAPS_PAUSE_FACTOR times as long as that search. */
enum { IDLE_LOOK_MS = 5000, GAPS_PAUSE_MS = 10000, GAPS_PAUSE_FACTOR = 4 };

static void look_for_erasures(void *arg);

static void postpone(struct admin *a, struct slice why)
{
    struct last_search *s = &a->last_search;
    uint64_t now = uv_now(&a->loop);
    s->pause_ms = backoff_next_ms(s->pause_ms, LOOK_MS, PAUSE_MAX_MS);
    s->again_ms = now + (uint64_t)s->pause_ms;
    if (s->pause_ms < PAUSE_MAX_MS || (s->warned_ms && now - s->warned_ms < WARN_EVERY_MS))
        return;
    s->warned_ms = now;
    log_event(LOG_WARN, "main", "the last search of an erasure is postponed", LOG_S("why", why));
}

static void after_request(void *arg)
{
    struct admin *a = arg;
    a->last_search.waiting--;
    a->last_search.pause_ms = 0;
    look_for_erasures(a);
}

static void after_failed_request(void *arg)
{
    struct admin *a = arg;
    a->last_search.waiting--;
    postpone(a, SLICE_LIT("the catalogue did not accept its result"));
}

/* On the control thread. */
static void on_extended(void *arg, struct result *result)
{
    struct admin *a = arg;
    a->last_search.host.post(
        a, result->code || !result->changed ? after_failed_request : after_request, a);
    result_free(result);
    mem_free(result);
}

static void submit_extensions(struct admin *a, struct slice rest)
{
    for (struct request *r; (r = last_search_next_request(&rest));) {
        r->principal = SLICE_LIT("controller");
        r->now_ms = thread_time_ms();
        a->last_search.waiting++;
        control_ask(a->control, r, on_extended, a);
    }
}

static void end_search_of_gaps(struct admin *a, const struct api_response *r)
{
    struct last_search *s = &a->last_search;
    uint64_t now = uv_now(&a->loop), pause_ms = GAPS_PAUSE_FACTOR * (now - s->gaps_began_ms);
    s->gaps_again_ms = now + (pause_ms > GAPS_PAUSE_MS ? pause_ms : GAPS_PAUSE_MS);
    if (r->status == 200 && r->body.n == 0)
        s->memory.closed_gaps = s->memory.planned_gaps;
}

static void on_last_search(struct admin *a, const struct api_response *r)
{
    struct last_search *s = &a->last_search;
    s->waiting--;
    if (a->ended || a->stopping)
        return;
    if (r->status != 202)
        bytes_free(&s->body);
    if (r->status != 202 && s->is_for_gaps)
        end_search_of_gaps(a, r);
    if (r->status == 200) {
        submit_extensions(a, bytes_slice(&r->body));
    } else if (r->status != 202 && !s->is_for_gaps) {
        struct slice code, detail;
        struct arena arena;
        arena_init(&arena, 0);
        (void)api_problem_read(r, &arena, &code, &detail);
        postpone(a, detail);
        arena_free(&arena);
    }
}

static void call_nodes(struct admin *a)
{
    struct api_call call = {.method = SLICE_LIT("POST"),
                            .path = SLICE_LIT(LAST_SEARCH_PATH),
                            .body = bytes_slice(&a->last_search.body),
                            .passed_on = true};
    (void)caller_enter(&call.caller, CALLER_SOCKET, SLICE_LIT("admin"));
    a->last_search.waiting++;
    a->last_search.host.call(a, &call, on_last_search);
}

static void on_look(uv_timer_t *timer)
{
    look_for_erasures(timer->data);
}

/* Leaves the search to make in s->body, if there is one. Pending erasures go first. */
static void choose_search(struct admin *a, const struct view *v)
{
    struct last_search *s = &a->last_search;
    struct bytes body = {0};
    uint64_t now = uv_now(&a->loop);
    uint8_t random[16];
    if (s->body.n && !s->is_for_gaps)
        return;
    ssize_t got = getrandom(random, sizeof random, 0);
    ASSERT(got == sizeof random);
    if (last_search_plan(v, thread_time_ms(), random, &s->memory, &body)) {
        bytes_free(&s->body);
        s->body = body;
        s->is_for_gaps = false;
    } else if (!s->body.n && now >= s->gaps_again_ms) {
        s->is_for_gaps = last_search_plan_gaps(v, random, &s->memory, &s->body);
        s->gaps_began_ms = now;
        s->gaps_again_ms = now + IDLE_LOOK_MS;
    }
}

static void look_for_erasures(void *arg)
{
    struct admin *a = arg;
    struct last_search *s = &a->last_search;
    if (a->stopping || a->ended)
        return;
    const struct view *v = s->host.view(a);
    if (s->host.controller(a) != a->config.folder->node_id) {
        bytes_free(&s->body);
    } else if (!s->waiting && uv_now(&a->loop) >= s->again_ms) {
        choose_search(a, v);
        if (s->body.n)
            call_nodes(a);
    }
    uint64_t every_ms = view_pending_erasure(v, 0) || s->body.n ? LOOK_MS : IDLE_LOOK_MS;
    if (!uv_is_active((uv_handle_t *)&s->timer) || uv_timer_get_repeat(&s->timer) != every_ms)
        uv_timer_start(&s->timer, on_look, every_ms, every_ms);
    view_unref(v);
}

void last_search_open(struct admin *a, struct last_search_host host)
{
    a->last_search.host = host;
    uv_timer_init(&a->loop, &a->last_search.timer);
    a->last_search.timer.data = a;
}

void last_search_notice(struct admin *a, const struct view *v)
{
    if (v && view_erasures_n(v) > 0)
        a->last_search.host.post(a, look_for_erasures, a);
}

void last_search_close(struct admin *a)
{
    bytes_free(&a->last_search.body);
    uv_close((uv_handle_t *)&a->last_search.timer, NULL);
}
