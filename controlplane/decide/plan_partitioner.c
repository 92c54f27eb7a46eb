#include "decide/plan_steps.h"

#include "policy/partitioner.h"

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

static void tell_stored_keys(struct plan *p, const struct contract *now,
                             const struct view_topic *old, const char *writers)
{
    struct record_facts f = plan_records(p, old);
    if (f.known && f.records == 0)
        return;
    bool has_once = now->once.id != ONCE_NONE && now->once.replay != REPLAY_TOPIC;
    plan_impact(p, IMPACT_KEY_MOVES, DOCUMENT_TOPIC, now->name, f.known ? f.records : -1,
                "stored records stay where they are, so a key that was written with %s may "
                "continue in another partition: its order is not kept%s%s",
                writers,
                now->retention.cleanup != CLEANUP_DELETE
                    ? ", and new values and tombstones do not replace its old value"
                    : "",
                has_once ? "; once can store a repeat again" : "");
}

void plan_partitioner(struct plan *p, const struct contract *now, const struct view_topic *old)
{
    enum contract_partitioner was =
        old && old->contract ? old->contract->key.partitioner : PARTITIONER_UNSET;
    if (!old || was == now->key.partitioner)
        return;
    const char *writers = moved_writers(was, now->key.partitioner);
    tell_senders(p, now);
    if (writers && now->partitions > 1)
        tell_stored_keys(p, now, old, writers);
}
