#include "broker/sessions/sessions.h"
#include "broker/sessions/login.h"
#include "broker/sessions/permissions.h"

void sessions_init(struct broker *b, const struct broker_seeds *seeds)
{
    struct sessions *s = &b->sessions;
    s->seen = access_seen_new(seeds->seen);
    TAILQ_INIT(&s->ready);
    STAILQ_INIT(&s->due);
    rights_begin(b);
    txn_ids_init(&s->ids);
    s->quotas = quota_book_new(seeds->quotas);
    map_init(&s->shares, seeds->quotas ^ 1);
    s->share_sessions = share_new(b->account, "share sessions", BROKER_SHARE_SESSIONS_MAX);
    s->share_places =
        share_new(b->account, "partitions in share sessions", BROKER_SHARE_PARTITIONS_MAX);
    s->logins = logins_new(&b->config, seeds->logins);
    s->connections =
        connections_new(b->account, "max-connections",
                        b->config.max_connections ? b->config.max_connections : INT32_MAX);
    s->fetch_sessions = share_new(b->account, "fetch sessions", BROKER_CONSUMER_SESSIONS_BYTES);
    share_set_quiet(s->fetch_sessions);
    backlog_init(b);
}

void sessions_forget_topic_lists(struct broker *b)
{
    for (size_t i = 0; i < SESSIONS_TOPIC_LISTS; i++)
        bytes_free(&b->sessions.topic_list[i]);
}

void sessions_free(struct broker *b)
{
    sessions_forget_topic_lists(b);
    struct sessions *s = &b->sessions;
    conn_free_all(b);
    connections_free(s->connections);
    share_free(s->fetch_sessions);
    share_free(s->backlog);
    logins_free(s->logins);
    access_seen_free(s->seen);
    quota_book_free(s->quotas);
    map_free(&s->shares);
    share_free(s->share_sessions);
    share_free(s->share_places);
    idmap_free(&s->conns);
    idmap_free(&s->rows);
    idmap_free(&s->misdirected);
    for (size_t i = 0; i < SESSIONS_REFUSALS; i++)
        idmap_free(&s->refused[i]);
    deadlines_free(&s->deadlines);
    deadlines_free(&s->rests);
}

int64_t sessions_deadline_ms(const struct broker *b)
{
    const struct sessions *s = &b->sessions;
    int64_t least = earlier_ms(deadlines_next_ms(&s->deadlines), deadlines_next_ms(&s->rests));
    return earlier_ms(least, login_deadline_ms(b));
}
