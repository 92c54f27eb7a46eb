#include "decide/plan_keys.h"

#include "base/check.h"
#include "base/log.h"
#include "catalogue/schemas/adoption.h"
#include "decide/record_counts.h"
#include "decide/schemas/subject_plan.h"
#include "policy/partitioner.h"

#define CONSEQUENCE "new values and tombstones would not replace the stored values"

/* Keys must stay where they are if the topic may have records, and is compacted after the change,
 * whether or not it was before. */
static bool keys_must_stay(struct plan *p, const struct view_topic *t,
                           enum contract_cleanup cleanup)
{
    return t != NULL && cleanup != CLEANUP_DELETE && plan_may_have_records(p, t);
}

/* Only an apply is guarded: a link follows a change that its source has already made, and an
 * adoption describes the keys that there are. */
static void guard_move(struct plan *p, int index, const struct contract *now, const char *pointer,
                       const char *why)
{
    const struct view_topic *t = view_topic_live(p->v, now->name);
    if (p->r->kind != REQUEST_APPLY || !keys_must_stay(p, t, now->retention.cleanup))
        return;
    (void)plan_guard(p, index, GUARD_MOVES_KEYS, pointer,
                     "%s, which moves keys: " CONSEQUENCE "; %s", why, plan_describe_records(p, t));
}

/* ---- Other bytes ---- */

void keys_report_other_bytes(struct plan *p, int index, const struct contract *now,
                             const char *pointer, const char *why)
{
    plan_impact(p, IMPACT_KEY_MOVES, DOCUMENT_TOPIC, now->name, -1,
                "%s, so the same key is written as other bytes: its new records may go to another "
                "partition, lose their order relative to the old ones, and do not replace them in "
                "compaction",
                why);
    guard_move(p, index, now, pointer, why);

    /* Nobody sees the plan of a change that a policy applies. */
    if (p->apply->keeps_versions && p->out->violations.n == 0)
        log_event(LOG_WARN, "catalogue",
                  "a policy applies a key schema that moves keys to other partitions",
                  LOG_S("topic", now->name), LOG_T("impact", "key.moves"), LOG_T("why", why));
}

/* These formats store a key as it is given. */
static bool is_verbatim(enum contract_key_format format)
{
    return format == KEY_ANY || format == KEY_STRING || format == KEY_BYTES;
}

static bool format_changes_bytes(struct plan *p, const struct view_topic *old,
                                 const struct contract *now)
{
    enum contract_key_format was = old->contract->key.format;
    if (was == now->key.format || (is_verbatim(was) && is_verbatim(now->key.format)))
        return false;

    /* The contract begins to describe keys whose schema the producers have registered. It is
     * compared with that schema instead. */
    bool is_registered = registered_latest(view_topic_subject(p->v, old, true)) != NULL;
    return !((was == KEY_ANY || was == KEY_BYTES) && now->key.framing == FRAMING_CONFLUENT &&
             is_registered);
}

static void check_encoding(struct plan *p, int index, const struct contract *now,
                           const struct view_topic *old)
{
    ASSERT(old->contract != NULL);
    if (format_changes_bytes(p, old, now))
        keys_report_other_bytes(p, index, now, "/key/format", "key.format changes");
    else if (old->contract->key.canonical != now->key.canonical &&
             contract_key_schema(now) <= SCHEMA_JSON)
        keys_report_other_bytes(p, index, now, "/key/canonical",
                                "key.canonical changes for JSON keys that are sent over HTTP");
}

/* ---- Other partitions ---- */

static void tell_senders(struct plan *p, const struct contract *now)
{
    static const char *const texts[] = {
        [PARTITIONER_UNSET] = "key.partitioner is removed: Writ's senders use murmur2, and records "
                              "in other partitions are no longer counted",
        [PARTITIONER_MURMUR2] =
            "keys are partitioned by murmur2: producers that use librdkafka need "
            "partitioner=murmur2_random, and generated code must be generated again",
        [PARTITIONER_CRC32] =
            "keys are partitioned by crc32: producers that use Java's client or another with "
            "murmur2 must choose the partition themselves, and generated code must be generated "
            "again"};
    const char *misplaced = "; records in other partitions are stored and counted";
    if (contract_rejects_misplaced(now))
        misplaced = "; after 15 minutes, records in other partitions violate the contract, unless "
                    "it states key.partitioner: any";
    plan_impact(p, IMPACT_KEY_PARTITIONER, DOCUMENT_TOPIC, now->name, -1, "%s%s",
                texts[now->key.partitioner], now->key.partitioner ? misplaced : "");
}

/* Whose keys go to other partitions than before; NULL if nobody's do. */
static const char *moved_writers(enum contract_partitioner was, enum contract_partitioner now)
{
    if (now == PARTITIONER_UNSET)
        return was == PARTITIONER_CRC32 ? "writ send or over HTTP" : NULL;
    if (was != PARTITIONER_UNSET)
        return partitioner_name(was);
    return now == PARTITIONER_CRC32 ? "murmur2 (Java, writ send, HTTP)"
                                    : "crc32 (librdkafka's default)";
}

static void report_other_partitions(struct plan *p, int index, const struct contract *now,
                                    const struct view_topic *old, const char *writers)
{
    if (!plan_may_have_records(p, old))
        return;
    bool has_once = now->once.id != ONCE_NONE && now->once.replay != REPLAY_TOPIC;
    plan_impact(p, IMPACT_KEY_MOVES, DOCUMENT_TOPIC, now->name,
                plan_count_records(p, old).most_records,
                "stored records stay where they are, so a key that was written with %s may "
                "continue in another partition: its order is not kept%s%s",
                writers,
                now->retention.cleanup != CLEANUP_DELETE
                    ? ", and new values and tombstones do not replace its old value"
                    : "",
                has_once ? "; once can store a repeat again" : "");
    guard_move(p, index, now, "/key/partitioner", "key.partitioner changes");
}

static void check_partitioner(struct plan *p, int index, const struct contract *now,
                              const struct view_topic *old)
{
    enum contract_partitioner was = PARTITIONER_UNSET;
    if (old->contract)
        was = old->contract->key.partitioner;
    if (was == now->key.partitioner)
        return;
    const char *writers = moved_writers(was, now->key.partitioner);
    tell_senders(p, now);
    if (writers && now->partitions > 1)
        report_other_partitions(p, index, now, old, writers);
}

static void report_other_layout(struct plan *p, int index, const struct contract *now,
                                const struct view_topic *old, const char *pointer, const char *why)
{
    if (!keys_must_stay(p, old, now->retention.cleanup))
        return;
    plan_impact(p, IMPACT_KEY_MOVES, DOCUMENT_TOPIC, now->name,
                plan_count_records(p, old).most_records,
                "%s, so a key may continue in another partition, where new values and tombstones "
                "do not replace its old value",
                why);
    guard_move(p, index, now, pointer, why);
}

void keys_check_contract(struct plan *p, int index, const struct contract *now,
                         const struct view_topic *old)
{
    if (!old)
        return;
    if (now->partitions > old->partitions_n)
        report_other_layout(p, index, now, old, "/partitions",
                            arena_printf(&p->arena, "the partitions grow from %d to %d",
                                         old->partitions_n, now->partitions));
    check_partitioner(p, index, now, old);
    if (!old->contract)
        return;

    /* The window of a key is not hashed. */
    if (old->contract->key.window != now->key.window && now->partitions > 1)
        report_other_layout(p, index, now, old, "/key/window", "key.window changes");
    check_encoding(p, index, now, old);
}

/* ---- Requests that cannot accept a guard ---- */

bool keys_allow_partitions(struct plan *p, const struct view_topic *t)
{
    ASSERT(p->r->kind == REQUEST_PARTITIONS_ADD && t->contract == NULL);
    if (!keys_must_stay(p, t, t->cleanup))
        return true;
    outcome_set(p->out, ERR_DENIED, plan_code_name(GUARD_MOVES_KEYS),
                "more partitions move the keys of a compacted topic: " CONSEQUENCE
                ". Use a new topic (in Kafka Streams, reset the application), or draft a contract "
                "with writ adopt and apply it with more partitions and --accept moves-keys; %s",
                plan_describe_records(p, t));
    return false;
}

/* A serializer writes the schema's ID into each key. A writer's own schema never has the ID of the
 * contract's. In other subjects, the compatibility level NONE takes the place of the guard. */
bool keys_allow_registration(struct plan *p)
{
    const struct request_subject *r = p->r->subject;
    const struct view_topic *t = view_compacted_topic_of(p->v, r);
    if (!t || !plan_may_have_records(p, t))
        return true;

    const char *way = "set the subject's compatibility to NONE";
    if (view_subject_is_writers(p->v, r->context, r->subject))
        way = "make it the contract's key schema with --accept moves-keys";
    else if (!registered_latest(view_subject_by_name(p->v, r->context, r->subject)) ||
             view_subject_level(p->v, r->context, r->subject) == LEVEL_NONE)
        return true;
    outcome_set(p->out, ERR_DENIED, plan_code_name(GUARD_MOVES_KEYS),
                "a new key schema has another ID, which moves the keys of a compacted "
                "topic: " CONSEQUENCE ". Use a new topic or, if this is intended, %s; %s",
                way, plan_describe_records(p, t));
    return false;
}
