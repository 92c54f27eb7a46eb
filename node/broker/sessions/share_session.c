#include "broker/sessions/share_session.h"

#include "base/codec.h"
#include "base/log.h"

enum {
    KEY_LENGTH_BYTES = 2,
    KEY_MAX_BYTES = KEY_LENGTH_BYTES + GROUP_ID_MAX_BYTES + GROUP_MEMBER_ID_MAX_BYTES
};

static struct slice key_of(struct slice group, struct slice member, uint8_t key[KEY_MAX_BYTES])
{
    ASSERT(group.n > 0 && group.n <= GROUP_ID_MAX_BYTES);
    ASSERT(member.n > 0 && member.n <= GROUP_MEMBER_ID_MAX_BYTES);
    be16_put(key, (uint16_t)group.n);
    memcpy(key + KEY_LENGTH_BYTES, group.p, group.n);
    memcpy(key + KEY_LENGTH_BYTES + group.n, member.p, member.n);
    return slice_of(key, KEY_LENGTH_BYTES + group.n + member.n);
}

struct share_session *share_session_find(struct broker *b, struct slice group, struct slice member)
{
    uint8_t key[KEY_MAX_BYTES];
    return map_get(&b->sessions.shares, key_of(group, member, key));
}

static void attach(struct share_session *s, struct conn *c)
{
    s->conn = c;
    LIST_INSERT_HEAD(&c->shares, s, link);
}

void share_session_close(struct broker *b, struct share_session *s)
{
    LIST_REMOVE(s, link);
    map_remove(&b->sessions.shares, s->key);
    share_add(b->sessions.share_sessions, s->holder, -1);
    share_add(b->sessions.share_places, s->holder, -(int64_t)s->places_n);
    holder_unref(s->holder);
    mem_free(s->place);
    mem_free((void *)s->key.p);
    mem_free(s);
}

struct share_session *share_session_open(struct broker *b, struct conn *c, struct slice group,
                                         struct slice member)
{
    struct share_session *s = share_session_find(b, group, member);
    if (s)
        share_session_close(b, s);
    if (share_refuses(b->sessions.share_sessions, c->holder, 1)) {
        log_limit("broker", "share sessions", "the node has too many share sessions",
                  LOG_I("most", BROKER_SHARE_SESSIONS_MAX),
                  LOG_S("largest_holder", share_largest(b->sessions.share_sessions)->name));
        return NULL;
    }
    uint8_t key[KEY_MAX_BYTES];
    size_t key_n = key_of(group, member, key).n;
    s = MEM_NEW(struct share_session);
    s->key = slice_of(memcpy(mem_alloc(key_n), key, key_n), key_n);
    s->group = slice_of(s->key.p + KEY_LENGTH_BYTES, group.n);
    s->member = slice_of(s->group.p + group.n, member.n);
    map_put(&b->sessions.shares, s->key, s);
    s->holder = holder_ref(c->holder);
    share_add(b->sessions.share_sessions, s->holder, 1);
    attach(s, c);
    return s;
}

void share_session_advance(struct share_session *s, struct conn *c)
{
    s->next_epoch = s->next_epoch == INT32_MAX ? 1 : s->next_epoch + 1;
    if (s->conn == c)
        return;
    LIST_REMOVE(s, link);
    attach(s, c);
}

bool share_session_set(struct broker *b, struct share_session *s, const struct share_place *place,
                       uint32_t n)
{
    struct share *all = b->sessions.share_places;
    int64_t more = (int64_t)n - s->places_n;
    if (n > BROKER_SHARE_SESSION_PARTITIONS_MAX ||
        (more > 0 &&
         (s->places_n ? share_refuses_growth(all, more) : share_refuses(all, s->holder, more)))) {
        const struct holder *largest = share_largest(all);
        log_limit("broker", "partitions in share sessions",
                  "a share session, or all of them together, would have too many partitions",
                  LOG_I("partitions", n), LOG_I("most", BROKER_SHARE_SESSION_PARTITIONS_MAX),
                  LOG_S("largest_holder", largest ? largest->name : SLICE_LIT("")));
        return false;
    }
    share_add(all, s->holder, more);
    if (n != s->places_n)
        s->place = mem_realloc(s->place, (n + 1) * sizeof *place);
    s->places_n = n;
    for (uint32_t i = 0; i < n; i++)
        s->place[i] = place[i];
    return true;
}

void share_sessions_lose(struct broker *b, struct conn *c)
{
    for (struct share_session *s = LIST_FIRST(&c->shares), *next; s; s = next) {
        next = LIST_NEXT(s, link);
        /* The member is not at fault if the broker stops, or is being freed. */
        if (b->fx && !b->sessions.is_stopping)
            s->lost(b, s);
        share_session_close(b, s);
    }
}
