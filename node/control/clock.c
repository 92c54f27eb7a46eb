/* What time of the day it is: placement/clock.h decides, this looks at the machine's clock, asks
 * the voters for theirs, and tells the other threads. */
#include "control/internal.h"

#include "base/log.h"
#include "base/mem.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CLOCK_FILE "clock"

enum {
    ASK_MS = 5000, /* between two questions to the voters */
    ASK_SOON_MS = 500,
    CALL_MS = 2000,
};

enum { MUTE_MAX = 8 };

struct telling {
    int64_t ask_ms;         /* when the voters are asked for theirs again */
    int64_t noted_ms;       /* the jump that the folder knows of; 0: none */
    int32_t mute[MUTE_MAX]; /* nodes that cannot tell: of an older release */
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

static int32_t *find_mute(struct control *c, int32_t node)
{
    for (size_t i = 0; i < MUTE_MAX; i++)
        if (c->telling->mute[i] == node)
            return &c->telling->mute[i];
    return NULL;
}

/* Voters to ask. One of an older release has nothing to say and does not count, but as the
 * controller: its heartbeats tell. Before there is a catalogue a node that can be reached is not
 * alone. */
static size_t others(struct control *c)
{
    const struct view *view = member_view(c->member);
    size_t n = 0;
    int32_t controller = member_controller(c->member);
    if (!view->version)
        return c->link != NULL;
    for (size_t i = 0; i < view->nodes_n; i++) {
        const struct view_node *v = &view->node[i];
        n += votes(c, v) && (v->id == controller || !find_mute(c, v->id));
    }
    return n;
}

static void on_told(void *arg, enum err_code code, struct slice body)
{
    struct question *q = arg;
    struct control *c = q->control;
    struct clock_word word;
    int32_t *mute = find_mute(c, q->node);
    if (code == ERR_OK && clock_word_decode(body, &word)) {
        clock_heard(&c->clock, q->node, &word, thread_boot_ms());
        if (mute)
            *mute = 0;
    } else if (code == ERR_UNSUPPORTED && !mute && (mute = find_mute(c, 0))) {
        *mute = q->node;
    }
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

/* An older release's clock is one among others: it tells what the machine says, right or wrong. */
void clock_answered(struct control *c, int32_t controller, int64_t time_ms)
{
    if (find_mute(c, controller))
        clock_heard(&c->clock, controller, &(struct clock_word){.time_ms = time_ms},
                    thread_boot_ms());
}

/* ---- over a restart ---- */

/* A node alone that is restarted while its clock is in doubt would begin by believing it. So what
 * it knows stands in its folder meanwhile, and counts until the machine itself is started again. */
static bool boot_id(char out[40])
{
    FILE *f = fopen("/proc/sys/kernel/random/boot_id", "re");
    bool ok = f && fscanf(f, "%39s", out) == 1;
    if (f)
        fclose(f);
    return ok;
}

static void note(struct control *c)
{
    const struct clock *k = &c->clock;
    char id[40], text[160];
    struct err err;
    bool wanted = k->jumped && !k->sure;
    int64_t noted_ms = wanted ? k->jumped_ms : 0;
    if (noted_ms == c->telling->noted_ms)
        return;
    c->telling->noted_ms = noted_ms;
    if (!wanted) {
        unlinkat(c->config.dir_fd, CLOCK_FILE, 0);
    } else if (boot_id(id)) {
        int n = snprintf(text, sizeof text, "%s %" PRId64 " %" PRId64 " %" PRId64 "\n", id,
                         k->own_ms, k->jumped_ms, k->jumped_to_ms);
        if (small_file_store(c->config.dir_fd, CLOCK_FILE, 0640, slice_of(text, (size_t)n), &err))
            log_event(LOG_WARN, "main", "the clock's jump is not noted", LOG_T("why", err.msg));
    }
}

/* "<boot id> <number> <number> <number>" */
static bool read_note(const char *text, const char *id, int64_t out[3])
{
    size_t n = strlen(id);
    if (strncmp(text, id, n) != 0)
        return false;
    for (int i = 0; i < 3; i++) {
        char *end;
        out[i] = strtoll(text + n, &end, 10);
        if (end == text + n)
            return false;
        n = (size_t)(end - text);
    }
    return true;
}

static void resume(struct control *c)
{
    struct bytes text = {0};
    struct err err;
    char id[40];
    int64_t noted[3];
    bool found = false;
    if (!small_file_load(c->config.dir_fd, CLOCK_FILE, &text, &found, &err) && found &&
        boot_id(id) && read_note(bytes_cstr(&text), id, noted)) {
        clock_resume(&c->clock, noted[0], noted[1], noted[2]);
        c->telling->noted_ms = noted[1];
    } else if (found) {
        unlinkat(c->config.dir_fd, CLOCK_FILE, 0);
    }
    bytes_free(&text);
}

/* ---- telling ---- */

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
    thread_set_time(c->clock.offset_ms, c->clock.wall_ms, !c->clock.sure);
}

void clock_free(struct control *c)
{
    mem_free(c->telling);
}

void clock_open(struct control *c)
{
    c->telling = MEM_NEW(struct telling);
    clock_begin(&c->clock, thread_boot_ms(), thread_wall_ms(), *c->config.peer_listen != 0);
    resume(c);
    tell_threads(c);
}

void clock_tick(struct control *c, int64_t now_ms)
{
    struct clock before = c->clock;
    int32_t controller = member_controller(c->member);
    bool here = controller == control_self(c);
    clock_look(&c->clock, now_ms, thread_wall_ms(), others(c), here ? -1 : controller);
    tell_threads(c);
    tell_people(&before, &c->clock);
    note(c);
    if (!c->link || c->stopping || now_ms < c->telling->ask_ms)
        return;
    c->telling->ask_ms = now_ms + (c->clock.sure ? ASK_MS : ASK_SOON_MS);
    ask_voters(c);
}
