/* What a team should do next. Each group and each topic calls for at most one kind of step, and
 * those of one kind are combined. The kinds are in the order in which they should be done. */
#include "api/links/applications.h"

#include "base/shell_word.h"

#include <string.h>

enum moving_step {
    STEP_CHECK_LINK,
    STEP_RESYNC,
    STEP_STOP_AT_SOURCE,
    STEP_DELETE_OFFSETS,
    STEP_SELECT_GROUPS,
    STEP_SELECT_TOPICS,
    STEP_AWAIT_COPY,
    STEP_STOP_LATE_GROUPS,
    STEP_STOP_GROUPS,
    STEP_SET_OFFSETS,
    STEP_AWAIT_OFFSETS,
    STEP_CONFIRM_STOPPED,
    STEP_START_GROUPS,
    STEP_RELIEVE_PRODUCERS,
    STEP_AWAIT_GROUPS,
    STEP_PROMOTE_WHEN_IDLE,
    STEP_PROMOTE,
    STEP_MOVE_PRODUCERS,
    STEP_PROMOTE_UNUSED,
    STEP_PROMOTE_UNUSED_DENYING, /* a repeated command replaces the options of the first */
    STEP_AWAIT_PROMOTION,
    STEP_MOVE_LATE_PRODUCERS,
    STEP_START_PRODUCERS,
    STEP_NONE
};

#define UNUSED_ADVICE ". When all producers have moved, promote without waiting for one."

static const struct step_text {
    const char *code;
    const char *before, *after; /* the names of the groups or topics */
    const char *verb;           /* of the command `writ link`, or NULL */
    const char *options;        /* which follow the topics; NULL: the command takes no topics */
} step_texts[STEP_NONE] = {
    [STEP_CHECK_LINK] = {"check-link", "Find out why the link has not created ", ".", "status",
                         NULL},
    [STEP_RESYNC] = {"resync", "The link no longer copies ", ". Start a new copy.", "resync",
                     " --save ./before-resync"},
    [STEP_STOP_AT_SOURCE] = {"stop-at-source", "Stop the members of ",
                             " at the source. A group that runs in both clusters processes every "
                             "record twice.",
                             NULL, NULL},
    [STEP_DELETE_OFFSETS] = {"delete-offsets", "The link no longer copies the offsets of ",
                             ", which has committed here but has continued at the source. If it "
                             "has gone back there, delete its offsets here of those topics of the "
                             "link that are not promoted.",
                             NULL, NULL},
    [STEP_SELECT_GROUPS] = {"select-groups", "Add ",
                            " to \"groups\" in the Link, which copies only the offsets of the "
                            "groups that it names.",
                            NULL, NULL},
    [STEP_SELECT_TOPICS] = {"select-topics", "Check whether the other topics of ",
                            " are still needed. The link does not copy them, so add those that are "
                            "to \"topics\" in the Link.",
                            NULL, NULL},
    [STEP_AWAIT_COPY] = {"await-copy", "Wait until the copy of ", " has caught up.", "status",
                         NULL},
    [STEP_STOP_LATE_GROUPS] = {"stop-groups", "Stop all members of ",
                               " at the source, where they do not receive the new records of "
                               "promoted topics.",
                               NULL, NULL},
    [STEP_STOP_GROUPS] = {"stop-groups", "Stop all members of ", " at the source.", NULL, NULL},
    [STEP_SET_OFFSETS] = {"set-offsets", "Set the offsets of ",
                          " with writ group reset. The link copies no offsets of a topic that has "
                          "stopped or whose promotion was forced.",
                          NULL, NULL},
    [STEP_AWAIT_OFFSETS] = {"await-offsets", "Wait until the final offsets of ",
                            " have been copied.", "status", NULL},
    [STEP_CONFIRM_STOPPED] = {"confirm-stopped", "Make sure that the consumers of ",
                              " have stopped, and then start them with this cluster's address. "
                              "They do not join their group, so the source cannot show whether "
                              "they run.",
                              NULL, NULL},
    [STEP_START_GROUPS] = {"start-groups", "Start the members of ", " with this cluster's address.",
                           NULL, NULL},
    [STEP_RELIEVE_PRODUCERS] = {"relieve-producers", "Producers are already trying to write to ",
                                " here. Move the groups and promote before their sends time out, "
                                "or return these producers to the source.",
                                NULL, NULL},
    [STEP_AWAIT_GROUPS] = {"await-groups", "Leave the producers of ",
                           " at the source until all groups are known to have left it.", NULL,
                           NULL},
    [STEP_PROMOTE_WHEN_IDLE] = {"promote-when-idle", "Start the promotion of ",
                                ", and meanwhile restart the producers with this cluster's "
                                "address.",
                                "promote", " --when-idle --await-producers --deny-writes"},
    [STEP_PROMOTE] = {"promote", "Stop the producers of ",
                      ", run this command, and then start them with this cluster's address.",
                      "promote", " --deny-writes"},
    [STEP_MOVE_PRODUCERS] = {"move-producers", "Move the producers that still write to ",
                             " at the source. The promotion waits for them.", NULL, NULL},
    [STEP_PROMOTE_UNUSED] = {"promote-unused", "No producer has arrived for ", UNUSED_ADVICE,
                             "promote", " --when-idle --accept source-writable"},
    [STEP_PROMOTE_UNUSED_DENYING] = {"promote-unused", "No producer has arrived for ",
                                     UNUSED_ADVICE, "promote", " --when-idle --deny-writes"},
    [STEP_AWAIT_PROMOTION] = {"await-promotion", "Wait for the promotion of ", ".", "status", NULL},
    [STEP_MOVE_LATE_PRODUCERS] = {"move-late-producers", "Move the producers that have written to ",
                                  " at the source since the promotion. Consumers here do not "
                                  "receive those records.",
                                  "status", NULL},
    [STEP_START_PRODUCERS] = {"start-producers", "Start the producers of ",
                              ", if there are any, with this cluster's address.", NULL, NULL},
};

static bool reads_promoted_topic(const struct moving_group *g)
{
    for (size_t i = 0; i < g->topics_n; i++)
        if (g->topic[i]->is_listed && moving_topic_is(g->topic[i], LINK_PROMOTED))
            return true;
    return false;
}

static bool group_calls_for(const struct moving_group *g, enum moving_step step)
{
    bool has_yet_to_move = g->state >= MOVING_GROUP_SOURCE && g->state <= MOVING_GROUP_READY;
    if (step == STEP_SELECT_TOPICS) /* in addition to its other step */
        return has_yet_to_move && g->other_topics > 0;
    switch (g->state) {
    case MOVING_GROUP_BOTH:
        return step == STEP_STOP_AT_SOURCE;
    case MOVING_GROUP_DIVERGED:
        return step == STEP_DELETE_OFFSETS;
    case MOVING_GROUP_UNSELECTED:
        return step == STEP_SELECT_GROUPS;
    case MOVING_GROUP_SOURCE:
        return step == (reads_promoted_topic(g) ? STEP_STOP_LATE_GROUPS : STEP_STOP_GROUPS);
    case MOVING_GROUP_STOPPED:
        return step == (g->is_abandoned ? STEP_SET_OFFSETS : STEP_AWAIT_OFFSETS);
    case MOVING_GROUP_READY:
        return step == (g->is_self_assigned ? STEP_CONFIRM_STOPPED : STEP_START_GROUPS);
    default:
        return false;
    }
}

static enum moving_step step_of_followed_topic(const struct applications *a,
                                               const struct moving_topic *t)
{
    if (t->is_behind && t->producers_n == 0)
        return STEP_AWAIT_COPY;
    if (t->awaits_groups)
        return t->producers_n > 0 ? STEP_RELIEVE_PRODUCERS : STEP_AWAIT_GROUPS;
    if (*t->problem.code)
        return STEP_NONE;
    return a->producers_wait ? STEP_PROMOTE_WHEN_IDLE : STEP_PROMOTE;
}

static enum moving_step step_of_promoting_topic(const struct moving_topic *t)
{
    const struct link_handover *options = &t->link->status.handover;
    if (moving_topic_is_written(t))
        return STEP_MOVE_PRODUCERS;
    if (moving_topic_is(t, LINK_SEALED) || !options->awaits_producers ||
        t->producers != PRODUCERS_QUIET)
        return STEP_AWAIT_PROMOTION;
    if (t->awaits_groups)
        return STEP_AWAIT_GROUPS;
    return options->denies_writes ? STEP_PROMOTE_UNUSED_DENYING : STEP_PROMOTE_UNUSED;
}

static enum moving_step step_of_topic(const struct applications *a, const struct moving_topic *t)
{
    if (!t->link)
        return STEP_CHECK_LINK;
    switch (t->link->status.state) {
    case LINK_FOLLOWING:
        return step_of_followed_topic(a, t);
    case LINK_STOPPED:
    case LINK_REVERTED:
        return STEP_RESYNC;
    case LINK_PROMOTING:
    case LINK_SEALED:
        return step_of_promoting_topic(t);
    case LINK_PROMOTED:
        if (moving_topic_is_written(t) || t->link->status.cause == LINK_CAUSE_WRITTEN)
            return STEP_MOVE_LATE_PRODUCERS;
        return t->producers == PRODUCERS_QUIET ? STEP_START_PRODUCERS : STEP_NONE;
    default:
        return STEP_NONE;
    }
}

/* ---- Writing ---- */

/* `noun` is "group" or "topic". */
static void add_step(const struct applications *a, struct body_link_step_array *next,
                     enum moving_step step, const char *noun, const struct slice *name, size_t n,
                     struct slice command)
{
    const struct step_text *s = &step_texts[step];
    size_t shown = n > APPLICATIONS_NAMES_IN_TEXT + 1 ? APPLICATIONS_NAMES_IN_TEXT : n;
    struct bytes text = {0};
    bytes_printf(&text, "%sthe %s%s ", s->before, noun, n > 1 ? "s" : "");
    for (size_t i = 0; i < shown; i++) {
        bytes_add_str(&text, i == 0 ? "" : i + 1 == n ? " and " : ", ");
        bytes_add_slice(&text, name[i]);
    }
    if (shown < n)
        bytes_printf(&text, " and %zu more", n - shown);
    bytes_add_str(&text, s->after);
    struct body_link_step *out = BODY_ADD(next, a->arena);
    struct body_slice_array *names = strcmp(noun, "group") == 0 ? &out->groups : &out->topics;
    out->code = s->code;
    out->text = arena_copy(a->arena, bytes_slice(&text));
    out->command = arena_copy(a->arena, command);
    for (size_t i = 0; i < n; i++)
        *BODY_ADD(names, a->arena) = name[i];
    bytes_free(&text);
}

static void begin_link_command(const struct applications *a, enum moving_step step,
                               struct bytes *command)
{
    bytes_clear(command);
    if (step_texts[step].verb)
        bytes_printf(command, "writ link %s %.*s", step_texts[step].verb, SLICE_FMT(a->link));
}

/* The offsets of a promoted topic, or of one outside this link, can be the only valid ones, so no
 * command deletes them. */
static void add_deletion(const struct applications *a, const struct moving_group *g,
                         struct body_link_step_array *next)
{
    struct bytes command = {0};
    bool is_safe = !g->has_other_offsets;
    for (size_t i = 0; i < g->topics_n; i++)
        is_safe &= !moving_topic_is(g->topic[i], LINK_PROMOTED);
    bytes_add_str(&command, slice_starts(g->name, SLICE_LIT("-")) ? "writ delete group -- "
                                                                  : "writ delete group ");
    shell_add_word(&command, g->name);
    add_step(a, next, STEP_DELETE_OFFSETS, "group", &g->name, 1,
             is_safe ? bytes_slice(&command) : SLICE_NULL);
    bytes_free(&command);
}

static void add_group_step(const struct applications *a, const struct moving_team *team,
                           enum moving_step step, struct slice *name,
                           struct body_link_step_array *next)
{
    struct bytes command = {0};
    size_t n = 0;
    for (size_t i = 0; i < team->groups_n; i++) {
        if (!group_calls_for(team->group[i], step))
            continue;
        if (step == STEP_DELETE_OFFSETS)
            add_deletion(a, team->group[i], next);
        else
            name[n++] = team->group[i]->name;
    }
    begin_link_command(a, step, &command);
    if (n > 0)
        add_step(a, next, step, "group", name, n, bytes_slice(&command));
    bytes_free(&command);
}

/* A stretch of the link's topics, all of which a command may match. */
struct topic_stretch {
    const struct moving_topic *from, *to;
};

/* Promoting a promoted topic changes nothing, unless that adds the denial of writes. */
static bool may_be_matched(const struct applications *a, const struct moving_topic *t,
                           const struct moving_team *team, enum moving_step step)
{
    bool is_unchanged =
        step != STEP_RESYNC && moving_topic_is(t, LINK_PROMOTED) &&
        (step != STEP_PROMOTE_UNUSED_DENYING || t->link->status.handover.denies_writes);
    return t->is_listed && slice_eq(t->team, team->name) &&
           (is_unchanged || step_of_topic(a, t) == step);
}

static struct topic_stretch stretch_around(const struct applications *a,
                                           const struct moving_topic *t,
                                           const struct moving_team *team, enum moving_step step)
{
    struct topic_stretch s = {t, t + 1};
    while (s.from > a->topic && may_be_matched(a, s.from - 1, team, step))
        s.from--;
    while (s.to < a->topic + a->topics_n && may_be_matched(a, s.to, team, step))
        s.to++;
    return s;
}

/* The shortest prefix of whole words that the topic shares with the next one, and with no topic
 * outside the stretch. SLICE_NULL: there is none. */
static struct slice shared_prefix(const struct applications *a, const struct moving_topic *t,
                                  struct topic_stretch s)
{
    for (size_t n = 0; t + 1 < s.to && n < t->name.n; n++) {
        struct slice prefix = slice_of(t->name.p, n);
        if (n > 0 && !slice_find(SLICE_LIT(".-_"), (char)t->name.p[n - 1]))
            continue;
        if (slice_starts(t[1].name, prefix) &&
            !(s.from > a->topic && slice_starts(s.from[-1].name, prefix)) &&
            !(s.to < a->topic + a->topics_n && slice_starts(s.to->name, prefix)))
            return prefix;
    }
    return SLICE_NULL;
}

static void add_topic_step(const struct applications *a, const struct moving_team *team,
                           enum moving_step step, struct slice *name,
                           struct body_link_step_array *next)
{
    const char *options = step_texts[step].options;
    struct topic_stretch stretch = {a->topic, a->topic};
    struct slice prefix = SLICE_NULL;
    struct bytes command = {0};
    size_t n = 0, patterns_n = 0;
    begin_link_command(a, step, &command);
    for (size_t i = 0; i < team->topics_n; i++) {
        const struct moving_topic *t = team->topic[i];
        if (step_of_topic(a, t) != step)
            continue;
        bool needs_pattern = options && !(prefix.p && slice_starts(t->name, prefix));
        if (needs_pattern && patterns_n == APPLICATIONS_PATTERNS_MAX) {
            bytes_add_str(&command, options);
            add_step(a, next, step, "topic", name, n, bytes_slice(&command));
            begin_link_command(a, step, &command);
            n = patterns_n = 0;
        }
        name[n++] = t->name;
        if (!needs_pattern)
            continue;
        if (t >= stretch.to)
            stretch = stretch_around(a, t, team, step);
        prefix = shared_prefix(a, t, stretch);
        bytes_add_str(&command, " --topic ");
        shell_add_word(&command, prefix.p
                                     ? slice_str(arena_printf(a->arena, "%.*s*", SLICE_FMT(prefix)))
                                     : t->name);
        patterns_n++;
    }
    bytes_add_str(&command, options ? options : "");
    if (n > 0)
        add_step(a, next, step, "topic", name, n, bytes_slice(&command));
    bytes_free(&command);
}

void applications_add_steps(const struct applications *a, const struct moving_team *team,
                            struct body_link_step_array *next)
{
    struct slice *name = arena_zalloc(a->arena, team->topics_n + team->groups_n, sizeof *name);
    for (enum moving_step step = 0; step < STEP_NONE; step++) {
        add_group_step(a, team, step, name, next);
        add_topic_step(a, team, step, name, next);
    }
}

/* A group that is ready may never start again, and keeps its offsets without the link. */
static bool is_finished(const struct applications *a)
{
    bool finished = a->topics_n > 0 && a->gaps_n == 0;
    for (const struct moving_topic *t = a->topic; t < a->topic + a->topics_n; t++)
        finished &= t->is_listed && moving_topic_is(t, LINK_PROMOTED) &&
                    t->producers >= PRODUCERS_QUIET &&
                    step_of_topic(a, t) != STEP_MOVE_LATE_PRODUCERS;
    for (const struct moving_group *g = a->group; g < a->group + a->groups_n; g++)
        finished &= g->state >= MOVING_GROUP_READY;
    return finished;
}

void applications_add_last_step(const struct applications *a, struct body_link_step_array *next)
{
    if (is_finished(a))
        *BODY_ADD(next, a->arena) = (struct body_link_step){
            .code = "delete-link",
            .text = SLICE_LIT("All topics are promoted, and no application was seen at the source. "
                              "Delete the link when you no longer need the way back."),
            .command =
                slice_str(arena_printf(a->arena, "writ delete link %.*s", SLICE_FMT(a->link)))};
}
