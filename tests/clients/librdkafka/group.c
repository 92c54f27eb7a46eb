/* Two members of one group over six partitions, each in a thread of its own. */
#include "program.h"

struct member {
    rd_kafka_t *rk;
    pthread_t thread;
    atomic_bool ended;
    atomic_uint mine; /* a bit for each partition */
};

static struct member members[2];
static int members_n, sent;
static atomic_int places, distinct; /* records read: all, and how many of those sent */
static atomic_bool *seen;
static const char *topic, *group;
static bool new_protocol;

static void *consume(void *arg)
{
    struct member *m = arg;
    while (!m->ended) {
        rd_kafka_topic_partition_list_t *list = NULL;
        rd_kafka_message_t *r = rd_kafka_consumer_poll(m->rk, 200);
        unsigned mine = 0;
        if (r && !r->err) {
            int number = atoi(r->payload);
            places++;
            if (!atomic_exchange(&seen[number], true))
                distinct++;
        }
        if (r)
            rd_kafka_message_destroy(r);
        rd_kafka_assignment(m->rk, &list);
        for (int i = 0; list && i < list->cnt; i++)
            mine |= 1u << list->elems[i].partition;
        if (list)
            rd_kafka_topic_partition_list_destroy(list);
        m->mine = mine;
    }
    rd_kafka_consumer_close(m->rk);
    rd_kafka_destroy(m->rk);
    return NULL;
}

static void add_member(void)
{
    const char *pairs[] = {"group.id",
                           group,
                           "auto.offset.reset",
                           "earliest",
                           "auto.commit.interval.ms",
                           "500",
                           "group.protocol",
                           new_protocol ? "consumer" : "classic",
                           new_protocol ? NULL : "session.timeout.ms", /* there the node's to say */
                           "6000",
                           "heartbeat.interval.ms",
                           "1000",
                           NULL};
    struct member *m = &members[members_n++];
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);
    m->rk = client(RD_KAFKA_CONSUMER, settings(pairs));
    rd_kafka_poll_set_consumer(m->rk);
    rd_kafka_topic_partition_list_add(list, topic, RD_KAFKA_PARTITION_UA);
    rd_kafka_subscribe(m->rk, list);
    rd_kafka_topic_partition_list_destroy(list);
    pthread_create(&m->thread, NULL, consume, m);
}

static void close_member(void)
{
    struct member *m = &members[--members_n];
    m->ended = true;
    pthread_join(m->thread, NULL);
}

void close_members(void)
{
    while (members_n)
        close_member();
}

static bool shared_out(void *arg)
{
    unsigned all = 0, twice = 0;
    (void)arg;
    for (int i = 0; i < members_n; i++) {
        unsigned mine = members[i].mine;
        if (!mine)
            return false;
        twice |= all & mine;
        all |= mine;
    }
    return all == (1u << PARTITIONS) - 1 && !twice;
}

static bool all_read(void *arg)
{
    (void)arg;
    return distinct >= sent;
}

static bool send_some(struct told *t, int n)
{
    int count = n / PARTITIONS;
    struct record *r = calloc((size_t)count, sizeof(*r));
    char(*text)[20] = calloc((size_t)count, sizeof(*text));
    bool good = true;
    for (int p = 0; p < PARTITIONS && good; p++) { /* each by a new producer */
        for (int i = 0; i < count; i++) {
            snprintf(text[i], sizeof(text[i]), "%d", sent++);
            r[i].value = text[i];
        }
        good = send_all(t, topic, p, r, count, "none", true, NULL);
    }
    free(text);
    free(r);
    return good;
}

static double since(int64_t began_ms)
{
    return (double)(now_ms() - began_ms) / 1000;
}

bool step_join(struct told *t)
{
    topic = name_of(new_protocol ? "new-group" : "group");
    group = name_of(new_protocol ? "new-readers" : "readers");
    seen = calloc(RECORDS_MAX, sizeof(*seen));
    if (!create_topic(t, topic, PARTITIONS, "min.insync.replicas", "2"))
        return false;
    int64_t began = now_ms();
    add_member();
    NEED(t, wait_until(shared_out, NULL, 60), "the first member has not all partitions after 60 s");
    snprintf(t->text, DETAIL, "all %d partitions after %.1f s", PARTITIONS, since(began));
    return true;
}

bool step_rebalance(struct told *t)
{
    NEED(t, members_n == 1, "no member joined");
    int64_t began = now_ms();
    add_member();
    NEED(t, wait_until(shared_out, NULL, 60), "two members do not share the partitions after 60 s");
    snprintf(t->text, DETAIL, "%d and %d partitions after %.1f s",
             __builtin_popcount(members[0].mine), __builtin_popcount(members[1].mine),
             since(began));
    return true;
}

bool step_consume(struct told *t)
{
    NEED(t, members_n == 2, "no two members joined");
    if (!send_some(t, records))
        return false;
    NEED(t, wait_until(all_read, NULL, 60), "%d of %d records read after 60 s", distinct, sent);
    snprintf(t->text, DETAIL, "%d records read by two members", records);
    return true;
}

static bool hurt(const char *words, int *node)
{
    char command[600], line[100] = "";
    snprintf(command, sizeof(command), "\"$CLIENTS_HURT\" %s", words);
    FILE *f = popen(command, "r");
    bool good = f && (!node || (fgets(line, sizeof(line), f) && sscanf(line, "%d", node) == 1));
    return f && pclose(f) == 0 && good;
}

static bool go_on(struct told *t, double *sent_s, double *whole_s)
{
    int64_t began = now_ms();
    if (!send_some(t, records))
        return false;
    *sent_s = since(began);
    NEED(t, wait_until(all_read, NULL, 60), "%d of %d records read after 60 s", distinct, sent);
    NEED(t, wait_until(shared_out, NULL, 60), "two members do not share the partitions after 60 s");
    *whole_s = since(began);
    return true;
}

bool step_killed(struct told *t)
{
    char words[400];
    double sent_s, whole_s;
    int node = 0;
    NEED(t, members_n == 2, "no two members joined");
    snprintf(words, sizeof(words), "kill %s", group);
    NEED(t, hurt(words, &node), "no node could be killed");
    bool good = go_on(t, &sent_s, &whole_s);
    if (!hurt("start", NULL) || !good)
        return false;
    snprintf(t->text, DETAIL,
             "node %d, the coordinator, killed: %d more sent within %.1f s, all read "
             "within %.1f s, %d read twice",
             node, records, sent_s, whole_s, places - distinct);
    return true;
}

bool step_leave(struct told *t)
{
    NEED(t, members_n == 2, "no two members joined");
    int64_t began = now_ms();
    close_member();
    NEED(t, wait_until(shared_out, NULL, 60), "the other has not all partitions after 60 s");
    snprintf(t->text, DETAIL, "all %d partitions again after %.1f s", PARTITIONS, since(began));
    return true;
}

static bool commits_are_ends(void *arg)
{
    int64_t offsets[PARTITIONS] = {0};
    if (!committed(arg, group, topic, offsets))
        return false;
    for (int p = 0; p < PARTITIONS; p++)
        if (offsets[p] != end_of(topic, p)) {
            snprintf(((struct told *)arg)->text, DETAIL,
                     "partition %d is committed up to %lld, not %lld", p, (long long)offsets[p],
                     (long long)end_of(topic, p));
            return false;
        }
    return true;
}

bool step_commits(struct told *t)
{
    NEED(t, members_n == 1, "no member joined");
    if (!wait_until(commits_are_ends, t, 20))
        return false;
    snprintf(t->text, DETAIL, "every partition is committed up to its end");
    return true;
}

bool step_new_protocol(struct told *t)
{
    memset(members, 0, sizeof(members));
    sent = places = distinct = 0;
    new_protocol = true;
    bool good = step_join(t) && step_rebalance(t) && step_consume(t) && step_killed(t) &&
                step_leave(t) && step_commits(t);
    close_members();
    return good;
}

static bool listed(void *arg)
{
    bool yes;
    return group_listed(group, &yes) && yes == *(bool *)arg;
}

struct description {
    struct told *t;
    int members; /* that it must have */
    char state[100];
};

/* Asked again while the coordinator moves, as an application must: the client does not. */
static bool described(void *arg)
{
    struct description *d = arg;
    int n = -1;
    return group_members(d->t, group, &n, d->state, sizeof(d->state)) && n == d->members;
}

bool step_admin_groups(struct told *t)
{
    bool yes = true, no = false;
    struct description one = {.t = t, .members = 1}, none = {.t = t};
    NEED(t, members_n == 1, "no member joined");
    NEED(t, wait_until(listed, &yes, 20), "the group is not listed");
    NEED(t, wait_until(described, &one, 20), "not one member is described after 20 s");
    close_members();
    NEED(t, wait_until(described, &none, 20), "a member is left after 20 s");
    if (!delete_group(t, group))
        return false;
    NEED(t, wait_until(listed, &no, 20), "the deleted group is still listed");
    snprintf(t->text, DETAIL, "listed, described (%s), deleted", one.state);
    return true;
}
