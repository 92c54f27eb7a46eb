/* Tracks the wall-clock time. placement/clock.h makes the decisions. This file reads the
 * machine's clock, asks the voters for theirs, and publishes the result to the other threads. */
#include "control/internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "control/clock_file.h"

enum {
    ASK_MS = 5000, /* between requests to the voters */
    ASK_SOON_MS = 500,
    CALL_MS = 2000,
};

struct telling {
    int64_t ask_ms; /* when to query the voters' clocks again */
    struct clock_file *file;
};

struct question {
    struct control *control;
    int32_t node;
};

static bool votes(const struct control *c, const struct view_node *n)
{
    return n->id != control_self(c) && slice_eq_str(n->role, "voter") && !view_node_is_gone(n) &&
           !view_node_is_awaited(n);
}

/* Counts the voters to query. Before a catalogue exists, a node that has a peer link is assumed not
 * to be alone. */
static size_t others(struct control *c)
{
    const struct view *view = member_view(c->member);
    size_t n = 0;
    if (!view->version)
        return c->link != NULL;
    for (size_t i = 0; i < view->nodes_n; i++)
        n += votes(c, &view->node[i]);
    return n;
}

static void on_told(void *arg, enum err_code code, struct slice body)
{
    struct question *q = arg;
    struct control *c = q->control;
    struct clock_word word;
    if (code == ERR_OK && clock_word_decode(body, &word))
        clock_heard(&c->clock, q->node, &word, thread_boot_ms());
    mem_free(q);
}

static void ask_voters(struct control *c)
{
    const struct view *view = member_view(c->member);
    for (size_t i = 0; i < view->nodes_n; i++) {
        const struct view_node *n = &view->node[i];
        if (!votes(c, n) || !link_connected(c->link, n->id))
            continue;
        struct question *q = MEM_NEW(struct question);
        *q = (struct question){c, n->id};
        link_call(c->link, n->id, LINK_FAST, LINK_CLOCK, SLICE_NULL, CALL_MS, on_told, q);
    }
}

void clock_asked(struct control *c, struct link_answer *to)
{
    struct bytes out = {0};
    struct clock_word word = clock_word(&c->clock, thread_boot_ms());
    clock_word_encode(&word, &out);
    link_answer(c->link, to, ERR_OK, bytes_slice(&out));
    bytes_free(&out);
}

enum control_clock_guard clock_guard(const struct control *c)
{
    if (clock_file_has_failed(c->telling->file))
        return CONTROL_GUARD_NOT_WRITTEN;
    return clock_file_knows_boot(c->telling->file) ? CONTROL_GUARD_WORKS : CONTROL_GUARD_NO_BOOT_ID;
}

/* ---- reporting ---- */

static void tell_people(const struct clock *before, const struct clock *now)
{
    int64_t ahead_s = clock_ahead_ms(now) / 1000;
    if (now->wrong && !before->wrong)
        log_event(LOG_ERROR, "main", "this node's clock is wrong: it goes by that of the others",
                  LOG_I("ahead_s", ahead_s), LOG_T("do", "check the machine's time service"));
    else if (now->jumped && !before->jumped)
        log_event(LOG_WARN, "main", "the clock has jumped", LOG_I("by_s", ahead_s),
                  LOG_T("then", now->sure ? "it disagrees with the other nodes and is not used"
                                          : "nothing is deleted by time until other nodes agree "
                                            "with it, or it has run steadily for an hour"));
    else if ((before->wrong || before->jumped || !before->sure) && now->sure && !now->wrong &&
             !now->jumped)
        log_event(LOG_INFO, "main", "the clock is believed", LOG_I("ahead_s", ahead_s));
}

static void tell_threads(const struct control *c)
{
    thread_set_time(c->clock.offset_ms, clock_other_ms(&c->clock), !c->clock.sure);
}

void clock_free(struct control *c)
{
    clock_file_free(c->telling->file);
    mem_free(c->telling);
}

void clock_open(struct control *c)
{
    c->telling = MEM_NEW(struct telling);
    clock_begin(&c->clock, thread_boot_ms(), thread_wall_ms(), *c->config.peer_listen != 0);
    c->telling->file = clock_file_open(c->config.dir_fd, &c->clock);
    if (c->config.development && c->clock.has_gap) /* a laptop is off every night */
        clock_confirm(&c->clock);
    if (c->clock.jumped)
        log_event(LOG_WARN, "main", "the clock has jumped",
                  LOG_I("by_s", (c->clock.wall_ms - c->clock.own_ms) / 1000),
                  LOG_T("when", "while the node was stopped"),
                  LOG_T("then", "nothing is deleted by time until a node that has kept the time "
                                "agrees with it, or it has run steadily for an hour"),
                  LOG_T("do", "correct the clock if it is wrong; if it is right, wait, or delete "
                              "the file \"clock\" in the data directory while the node runs"));
    tell_threads(c);
}

void clock_tick(struct control *c, int64_t now_ms)
{
    struct clock before = c->clock;
    int32_t controller = member_controller(c->member);
    bool here = controller == control_self(c);
    clock_look(&c->clock, now_ms, thread_wall_ms(), others(c), here ? -1 : controller);
    if (c->clock.jumped && !c->clock.sure && clock_file_was_deleted(c->telling->file))
        clock_confirm(&c->clock);
    tell_threads(c);
    tell_people(&before, &c->clock);
    clock_file_update(c->telling->file, &c->clock);
    if (!c->link || c->stopping || now_ms < c->telling->ask_ms)
        return;
    c->telling->ask_ms = now_ms + (c->clock.sure ? ASK_MS : ASK_SOON_MS);
    ask_voters(c);
}
