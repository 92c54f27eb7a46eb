#include "api/overdue/overdue.h"

#include "base/saturate.h"

enum { CLOCKS_DIFFER_MS = 1000 }; /* at most, between the nodes that stored two copies */

/* A copy can be handed on within a millisecond. */
static bool is_newer(const struct body_overdue_clue *a, const struct body_overdue_clue *b)
{
    return a->time_ms != b->time_ms ? a->time_ms > b->time_ms : a->attempts > b->attempts;
}

/* A dead letter can follow its retry so soon that their times do not show the order. The retry is
 * therefore the later one only if it is a redrive, or much newer. */
static bool retry_follows(const struct body_overdue_clue *retry,
                          const struct body_overdue_clue *dead)
{
    return retry->time_ms > saturated_sum(dead->time_ms, CLOCKS_DIFFER_MS) ||
           (retry->redrives > dead->redrives && retry->time_ms >= dead->time_ms);
}

/* The newest clue of this kind about the same group, or NULL. */
static const struct body_overdue_clue *newest_of_group(struct body_overdue_clue_array clues,
                                                       const struct body_overdue_clue *of,
                                                       enum overdue_clue_kind kind)
{
    const struct body_overdue_clue *newest = NULL;
    BODY_EACH (c, clues)
        if (c->kind == kind && slice_eq(c->group, of->group) && (!newest || is_newer(c, newest)))
            newest = c;
    return newest;
}

static bool is_superseded(struct body_overdue_clue_array clues,
                          const struct body_overdue_clue *copy, enum overdue_clue_kind by)
{
    const struct body_overdue_clue *other = newest_of_group(clues, copy, by);
    return other && (by == CLUE_RETRY ? retry_follows(other, copy) : !retry_follows(copy, other));
}

static bool is_done(struct body_overdue_clue_array clues, const struct body_overdue_clue *copy)
{
    BODY_EACH (c, clues)
        if (c->kind == CLUE_RETRY_DONE && slice_eq(c->topic, copy->topic) &&
            c->partition == copy->partition && c->offset == copy->offset)
            return true;
    return false;
}

/* The cause that one clue supports. OVERDUE_UNREAD: none. */
static enum overdue_cause cause_of(struct body_overdue_clue_array clues,
                                   const struct body_overdue_clue *c)
{
    switch (c->kind) {
    case CLUE_RETRY:
        return is_done(clues, c) || is_superseded(clues, c, CLUE_DEAD_LETTER) ? OVERDUE_UNREAD
                                                                              : OVERDUE_RETRYING;
    case CLUE_FAILED:
        return OVERDUE_RETRYING;
    case CLUE_ATTEMPT: /* a redrive makes the queue forget its attempts, but not the ledger */
        return newest_of_group(clues, c, CLUE_QUEUED) || newest_of_group(clues, c, CLUE_FAILED)
                   ? OVERDUE_RETRYING
                   : OVERDUE_UNREAD;
    case CLUE_DEAD_LETTER:
        return is_superseded(clues, c, CLUE_RETRY) ? OVERDUE_UNREAD : OVERDUE_DEAD_LETTER;
    case CLUE_REJECTED:
        return OVERDUE_REPLY_REJECTED;
    case CLUE_PASSED:
    case CLUE_RETRY_DONE:
        return OVERDUE_NO_REPLY;
    default:
        return OVERDUE_UNREAD;
    }
}

static bool has_undecided_queue(struct body_overdue_clue_array clues)
{
    BODY_EACH (c, clues)
        if (c->kind == CLUE_UNDECIDED && !newest_of_group(clues, c, CLUE_PASSED) &&
            !newest_of_group(clues, c, CLUE_QUEUED) && !newest_of_group(clues, c, CLUE_FAILED))
            return true;
    return false;
}

static const char *first_doubt(unsigned doubts, enum overdue_cause cause)
{
    static const struct {
        enum overdue_doubt doubt;
        enum overdue_cause from; /* it concerns this cause and those after it */
        const char *text;
    } rows[] = {
        {DOUBT_NO_GROUPS, OVERDUE_NO_REPLY, "the Producer lists no groups"},
        {DOUBT_NODE, OVERDUE_NO_REPLY, "a node did not respond, so its rejections are missing"},
        {DOUBT_GROUPS, OVERDUE_RETRYING, "the progress of some groups is not known"},
        {DOUBT_COPIES, OVERDUE_RETRYING,
         "some retries, dead letters or quarantined replies could not be read"},
        {DOUBT_LEDGER, OVERDUE_NO_REPLY, "a node lacks some rejections of that time"},
        {DOUBT_NO_ID, OVERDUE_NO_REPLY, "a reply was rejected whose ID could not be read"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if ((doubts & rows[i].doubt) != 0 && cause >= rows[i].from)
            return rows[i].text;
    return NULL;
}

struct overdue_decision overdue_decide_cause(struct body_overdue_clue_array clues, unsigned doubts)
{
    struct overdue_decision d = {.cause = OVERDUE_UNREAD};
    BODY_EACH (c, clues) {
        enum overdue_cause cause = cause_of(clues, c);
        if (cause < d.cause || (cause == d.cause && d.clue && is_newer(c, d.clue)))
            d = (struct overdue_decision){.cause = cause, .clue = c};
    }
    d.doubt = first_doubt(doubts | (has_undecided_queue(clues) ? DOUBT_GROUPS : 0), d.cause);
    return d;
}

const char *overdue_cause_name(enum overdue_cause cause)
{
    static const char *const names[] = {[OVERDUE_RETRYING] = "retrying",
                                        [OVERDUE_DEAD_LETTER] = "dead-letter",
                                        [OVERDUE_REPLY_REJECTED] = "reply-rejected",
                                        [OVERDUE_NO_REPLY] = "no-reply",
                                        [OVERDUE_UNREAD] = "unread"};
    return names[cause];
}
