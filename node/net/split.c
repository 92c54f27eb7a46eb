/* The state that the halves of a connection share: credits and unsent bytes. */
#include "net/split.h"

struct mail *split_mail(const struct conn *c, enum mail_kind kind)
{
    struct mail_list *l = c->half == HALF_SOCKET ? &c->net->self->up : &c->split->thread->down;
    return mail_add(l, kind, c->id);
}

uint64_t split_unsent_bytes(const struct conn *c)
{
    return c->out_bytes + (c->half == HALF_ADMISSION ? c->split->unsent_bytes : 0);
}

uint64_t split_all_unsent_bytes(const struct net *n)
{
    return (n->self ? 0 : n->stats.queued_bytes) + (n->threads ? n->threads->unsent_bytes : 0);
}

void split_count_unsent(const struct conn *c, int64_t bytes)
{
    c->split->unsent_bytes += (uint64_t)bytes;
    if (c->kind == CONN_CLIENT)
        c->net->threads->unsent_bytes += (uint64_t)bytes;
}

void split_note_written(const struct conn *c, size_t bytes)
{
    struct split *s = c->split;
    split_count_unsent(c, -(int64_t)bytes);
    if (s->wants_written && atomic_exchange(&s->wants_written, false))
        split_mail(c, MAIL_WRITTEN);
}

/* Every complete frame of a network thread passes here, while it is in the processor's cache. */
void split_pass_frame(struct conn *c, struct buf *frame)
{
    const struct net_config *k = &c->net->config;
    struct batch_notes *notes =
        k->inspect ? k->inspect(buf_bytes(frame), c->kind == CONN_DIALLED) : NULL;
    c->split->passed.frames++;
    c->split->passed.bytes += (uint32_t)frame->n;
    split_mail(c, MAIL_ARRIVAL)->arrival = (struct arrival){.frame = frame, .notes = notes};
}

/* The lane is granted by the return of all credit. */
void split_ask_for_lane(struct conn *c, uint32_t size, int16_t api_key)
{
    c->split->passed.frames++;
    c->asks_for_lane = true;
    split_mail(c, MAIL_ARRIVAL)->arrival = (struct arrival){.size = size, .api_key = api_key};
    conn_mark(c);
}

uint32_t split_in_transit(const struct conn *c)
{
    return c->split->passed.frames - c->split->credited_frames;
}

bool split_is_narrow(const struct conn *c, uint32_t frame_bytes)
{
    const struct budget *b = c->net->config.budget;
    return c->half == HALF_SOCKET && c->kind == CONN_CLIENT &&
           (c->split->was_throttled ||
            budget_used(b) + frame_bytes > b->limit_bytes / NET_AHEAD_SHARE);
}

/* `hold` is read after the credit, because it is written before it. */
static bool has_credit(const struct conn *c, unsigned share)
{
    const struct split *s = c->split;
    bool is_single = c->asks_for_lane || split_is_narrow(c, c->frame_bytes);
    return split_in_transit(c) < (is_single ? 1 : NET_TRANSIT_FRAMES / share) &&
           s->passed.bytes - s->credited_bytes < NET_TRANSIT_BYTES / share && s->hold == HOLD_NONE;
}

bool split_lacks_credit(struct conn *c, unsigned share)
{
    if (!has_credit(c, share)) {
        c->split->wants_credit = true;
        if (!has_credit(c, share))
            return true;
    }
    if (c->asks_for_lane || c->held) /* the wait was not its fault */
        c->frame_began_ms = uv_now(c->net->loop);
    c->asks_for_lane = false;
    return false;
}

bool split_is_delayed(const struct conn *c)
{
    return split_in_transit(c) > 0 || c->split->hold == HOLD_RESTING;
}
