/* Tracks the wall-clock time. placement/clock.h makes the decisions. This file reads the
 * machine's clock, asks the voters for theirs, and publishes the result to the other threads. */
#include "control/internal.h"

#include "base/log.h"
#include "base/mem.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CLOCK_FILE "clock"
#define NO_BOOT_ID "-"

enum {
    ASK_MS = 5000, /* between requests to the voters */
    ASK_SOON_MS = 500,
    CALL_MS = 2000,
    NOTE_AGAIN_MS = 10000,   /* after the note could not be written */
    NOTE_UPTIME_MS = 600000, /* without a boot ID, the uptime is saved this often */
};

enum { MUTE_MAX = 8 };

/* The clock's state in the data directory. The first three fields mirror struct clock. */
struct note {
    int64_t own_ms, jumped_ms, jumped_to_ms; /* jumped_ms 0: it has not jumped */
    int64_t uptime_ms;                       /* when the note was written */
};

struct telling {
    int64_t ask_ms; /* when to query the voters' clocks again */
    char boot_id[THREAD_BOOT_ID_CHARS + 1];
    bool has_note;
    struct note note;
    int64_t note_again_ms;  /* 0: the last write succeeded */
    int32_t mute[MUTE_MAX]; /* nodes of an older release, without LINK_CLOCK */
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

/* Counts the voters to query. A voter of an older release cannot respond and counts only if it
 * is the controller, whose heartbeats carry its time. Before a catalogue exists, a node that has
 * a peer link is assumed not to be alone. */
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

/* An older release reports its machine's clock unchecked, so it counts as just one clock among
 * the others. */
void clock_answered(struct control *c, int32_t controller, int64_t time_ms)
{
    if (find_mute(c, controller))
        clock_heard(&c->clock, controller, &(struct clock_word){.time_ms = time_ms},
                    thread_boot_ms());
}

/* ---- persistence across restarts ---- */

/* A node that has no other voter to ask would begin by trusting its clock. Its data directory
 * therefore records how the clock relates to the machine's uptime, and any jump that is in doubt.
 * That is valid until the machine reboots. */
static void read_boot_id(struct telling *t)
{
    if (thread_boot_id(t->boot_id))
        return;
    strcpy(t->boot_id, NO_BOOT_ID);
    log_event(LOG_WARN, "main", "the boot id cannot be read, which weakens the clock guard",
              LOG_T("file", THREAD_BOOT_ID_FILE),
              LOG_T("then", "a reboot can be mistaken for a jump of the clock, after which nothing "
                            "is deleted by time for an hour"),
              LOG_T("do", "remove ProcSubset=pid from the systemd unit, or mount all of /proc"));
}

static bool knows_boot(const struct telling *t)
{
    return strcmp(t->boot_id, NO_BOOT_ID) != 0;
}

enum control_clock_guard clock_guard(const struct control *c)
{
    if (c->telling->note_again_ms)
        return CONTROL_GUARD_NOT_WRITTEN;
    return knows_boot(c->telling) ? CONTROL_GUARD_WORKS : CONTROL_GUARD_NO_BOOT_ID;
}

static bool is_current(const struct telling *t, const struct note *now)
{
    return t->has_note && t->note.jumped_ms == now->jumped_ms &&
           llabs(t->note.own_ms - now->own_ms) < CLOCK_JUMP_MS / 2 &&
           (knows_boot(t) || now->uptime_ms - t->note.uptime_ms < NOTE_UPTIME_MS);
}

static void write_note(struct control *c, const struct note *now)
{
    struct telling *t = c->telling;
    char text[160];
    struct err err;
    int n = snprintf(text, sizeof text, "%s %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 "\n",
                     t->boot_id, now->own_ms, now->jumped_ms, now->jumped_to_ms, now->uptime_ms);
    if (!small_file_store(c->config.dir_fd, CLOCK_FILE, 0640, slice_of(text, (size_t)n), &err)) {
        t->has_note = true;
        t->note = *now;
        t->note_again_ms = 0;
        return;
    }
    if (!t->note_again_ms)
        log_event(LOG_WARN, "main", "the clock's jump is not noted", LOG_T("why", err.msg));
    t->note_again_ms = now->uptime_ms + NOTE_AGAIN_MS;
}

static void note(struct control *c, int64_t now_ms)
{
    const struct clock *k = &c->clock;
    struct telling *t = c->telling;
    bool doubted = k->jumped && !k->sure;
    struct note now = {k->own_ms, doubted ? k->jumped_ms : 0, k->jumped_to_ms, now_ms};
    if (!doubted && others(c) > 0) {
        t->note_again_ms = 0;
        if (t->has_note && member_view(c->member)->version) {
            unlinkat(c->config.dir_fd, CLOCK_FILE, 0);
            t->has_note = false;
        }
    } else if (is_current(t, &now)) {
        t->note_again_ms = 0;
    } else if (now_ms >= t->note_again_ms) {
        write_note(c, &now);
    }
}

/* Returns false if the text is not a note, or the machine has rebooted since. If either boot ID
 * is missing, only a lower uptime proves a reboot. Release 0.2.0 wrote no uptime. */
static bool read_note(const struct telling *t, const char *text, int64_t now_ms, struct note *out)
{
    int64_t *number[] = {&out->own_ms, &out->jumped_ms, &out->jumped_to_ms, &out->uptime_ms};
    struct slice id = slice_of(text, strcspn(text, " "));
    const char *at = text + id.n;
    for (size_t i = 0; i < 4; i++) {
        char *end;
        *number[i] = strtoll(at, &end, 10);
        if ((end == at && i < 3) || *number[i] > INT64_MAX / 4 || *number[i] < INT64_MIN / 4)
            return false;
        at = end;
    }
    if (knows_boot(t) && !slice_eq_str(id, NO_BOOT_ID))
        return slice_eq_str(id, t->boot_id);
    return now_ms >= out->uptime_ms && now_ms >= out->jumped_ms;
}

/* A jump while the process was stopped is treated like one that it observed. */
static void resume(struct control *c, int64_t now_ms)
{
    struct telling *t = c->telling;
    struct bytes text = {0};
    struct err err;
    struct note noted;
    bool found = false;
    if (small_file_load(c->config.dir_fd, CLOCK_FILE, &text, &found, &err) || !found ||
        !read_note(t, bytes_cstr(&text), now_ms, &noted)) {
        if (found)
            unlinkat(c->config.dir_fd, CLOCK_FILE, 0);
        bytes_free(&text);
        return;
    }
    bytes_free(&text);
    t->has_note = true;
    t->note = noted;
    int64_t by_ms = c->clock.wall_ms - noted.own_ms;
    if (noted.jumped_ms) {
        clock_resume(&c->clock, noted.own_ms, noted.jumped_ms, noted.jumped_to_ms);
    } else if (llabs(by_ms) > CLOCK_JUMP_MS) {
        clock_resume(&c->clock, noted.own_ms, now_ms, c->clock.wall_ms);
        log_event(LOG_WARN, "main", "the clock has jumped", LOG_I("by_s", by_ms / 1000),
                  LOG_T("when", "while the node was stopped"));
    }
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
    read_boot_id(c->telling);
    resume(c, thread_boot_ms());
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
    note(c, now_ms);
    if (!c->link || c->stopping || now_ms < c->telling->ask_ms)
        return;
    c->telling->ask_ms = now_ms + (c->clock.sure ? ASK_MS : ASK_SOON_MS);
    ask_voters(c);
}
