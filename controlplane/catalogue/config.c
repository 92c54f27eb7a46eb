#include "catalogue/config.h"
#include "catalogue/min_insync.h"

#include "base/check.h"
#include "base/minmax.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>

enum { WORDS_MAX = 6, NUMBER_DIGITS_MAX = 64 };
enum { ANY_RECORD_BYTES = 2147483639 }; /* the largest array of a JVM */

struct known {
    struct config_setting is;
    int64_t least, most;         /* of a number; 0, 0: whatever its type holds */
    const char *word[WORDS_MAX]; /* of a string: the values there are */
    size_t offset;               /* of an int64_t in struct view_topic; 0: none */
    const char *only;            /* why no other value than the default is taken; NULL: all are */
};

#define AT(member) offsetof(struct view_topic, member)
#define SETTING(name, type, fallback, broker_name, about)                                          \
    .is = {name, SETTING_##type, fallback, broker_name, about, false}
/* Of one Kafka release or another, not of all that are called 4. */
#define PASSING(name, type, fallback, about)                                                       \
    .is = {name, SETTING_##type, fallback, NULL, about, true}

#define FOREVER     "9223372036854775807"
#define ANY_RECORD  "2147483639" /* ANY_RECORD_BYTES */
#define NO_COPY_LAG "Ignored: the node setting tier-upload-after limits the wait for an upload."
#define NO_LEVEL    "Batches are stored as the producer compressed them."
#define SYNCED      "Ignored: every record is synced before it is acknowledged."
#define NO_THROTTLE "Accepted but not stored: the node setting move-rate limits replica moves."
#define NO_PAST     "records are not rejected for being old"

/* Kafka 4's (org.apache.kafka.storage.internals.log.LogConfig), and those of 3 that clients still
 * send; sorted by name. Every one is taken at its default. Another value is taken where what it
 * promises is kept, if only because more is done than it asks for. */
static const struct known settings[] = {
    {SETTING("cleanup.policy", LIST, "delete", "log.cleanup.policy",
             "delete: records past the retention limits are deleted. compact: the newest record of "
             "each key is kept.")},
    {SETTING("compression.gzip.level", INT, "-1", "compression.gzip.level", NO_LEVEL), -1, 9},
    {SETTING("compression.lz4.level", INT, "9", "compression.lz4.level", NO_LEVEL), 1, 17},
    {SETTING("compression.type", STRING, "producer", "compression.type", NO_LEVEL),
     .word = {"producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"}},
    {SETTING("compression.zstd.level", INT, "3", "compression.zstd.level", NO_LEVEL), -131072, 22},
    {SETTING(
         "delete.retention.ms", LONG, "86400000", "log.cleaner.delete.retention.ms",
         "How long a tombstone or transaction marker is kept after compaction first processes it."),
     0, INT64_MAX, .offset = AT(compaction.delete_retention_ms)},
    {PASSING("errors.deadletterqueue.group.enable", BOOLEAN, "false",
             "Share groups write only to their own dead-letter topics."),
     .only = "a share group's dead letters go to TOPIC.dead.GROUP, as the contract of TOPIC says"},
    {SETTING("file.delete.delay.ms", LONG, "60000", "log.segment.delete.delay.ms",
             "Files are deleted as soon as they are no longer being read."),
     0, INT64_MAX},
    {SETTING("flush.messages", LONG, FOREVER, "log.flush.interval.messages", SYNCED), 1, INT64_MAX},
    {SETTING("flush.ms", LONG, FOREVER, "log.flush.interval.ms", SYNCED), 0, INT64_MAX},
    {SETTING("follower.replication.throttled.replicas", LIST, "", NULL, NO_THROTTLE)},
    {SETTING("index.interval.bytes", INT, "4096", "log.index.interval.bytes",
             "The index interval is not configurable."),
     0, INT32_MAX},
    {SETTING("leader.replication.throttled.replicas", LIST, "", NULL, NO_THROTTLE)},
    {SETTING("local.retention.bytes", LONG, "-2", "log.local.retention.bytes",
             "With tiered storage, the size per partition that stays on the nodes' disks; -2: "
             "retention.bytes."),
     -2, INT64_MAX, .offset = AT(tiering.local_bytes)},
    {SETTING("local.retention.ms", LONG, "-2", "log.local.retention.ms",
             "With tiered storage, how long records stay on the nodes' disks; -2: retention.ms."),
     -2, INT64_MAX, .offset = AT(tiering.local_ms)},
    {SETTING("max.compaction.lag.ms", LONG, FOREVER, "log.cleaner.max.compaction.lag.ms",
             "Replaced and deleted records are removed within this time, even on an idle topic."),
     1, INT64_MAX, .offset = AT(compaction.max_lag_ms)},
    {PASSING(CONFIG_DECOMPRESSED, INT, ANY_RECORD,
             "Largest record that is accepted in a compressed batch, after decompression."),
     1, INT32_MAX},
    {SETTING("max.message.bytes", INT, "1048588", "message.max.bytes",
             "Largest record batch that is accepted."),
     0, INT32_MAX, .offset = AT(max_message_bytes)},
    {PASSING("message.downconversion.enable", BOOLEAN, "true",
             "Records are served as they are stored.")},
    {PASSING("message.format.version", STRING, "3.0-IV1", "Records use message format 2.")},
    {SETTING("message.timestamp.after.max.ms", LONG, "3600000",
             "log.message.timestamp.after.max.ms",
             "How far a record's timestamp may be ahead of the leader's clock."),
     0, INT64_MAX, .offset = AT(timestamp_after_max_ms)},
    {SETTING("message.timestamp.before.max.ms", LONG, FOREVER,
             "log.message.timestamp.before.max.ms", "Records are not rejected for being old."),
     0, INT64_MAX, .only = NO_PAST},
    {PASSING("message.timestamp.difference.max.ms", LONG, FOREVER,
             "Replaced by message.timestamp.after.max.ms."),
     0, INT64_MAX, .only = NO_PAST "; message.timestamp.after.max.ms limits future timestamps"},
    {SETTING("message.timestamp.type", STRING, "CreateTime", "log.message.timestamp.type",
             "CreateTime: the producer's time; LogAppendTime: the leader's."),
     .word = {"CreateTime", "LogAppendTime"}},
    {SETTING("min.cleanable.dirty.ratio", DOUBLE, "0.5", "log.cleaner.min.cleanable.ratio",
             "A partition is compacted when more than this fraction of its closed segments is "
             "uncompacted."),
     0, 1},
    {SETTING("min.compaction.lag.ms", LONG, "0", "log.cleaner.min.compaction.lag.ms",
             "Records younger than this are not compacted."),
     0, INT64_MAX, .offset = AT(compaction.min_lag_ms)},
    {SETTING("min.insync.replicas", INT, "1", "min.insync.replicas",
             "Replicas that must be in sync for acks=all. With three or more replicas, the default "
             "is 2."),
     1, 32},
    {SETTING("preallocate", BOOLEAN, "false", "log.preallocate",
             "Space is reserved as the segments grow.")},
    {PASSING("remote.copy.lag.bytes", LONG, "0", NO_COPY_LAG), -1, INT64_MAX},
    {PASSING("remote.copy.lag.ms", LONG, "0", NO_COPY_LAG), -1, INT64_MAX},
    {SETTING("remote.log.copy.disable", BOOLEAN, "false", NULL,
             "Stops uploads, like remote.storage.enable=false.")},
    {SETTING("remote.log.delete.on.disable", BOOLEAN, "false", NULL,
             "Ignored: uploaded records stay readable until retention deletes them.")},
    {SETTING("remote.storage.enable", BOOLEAN, "false", NULL,
             "Tiered storage: records are uploaded to the cluster's object store.")},
    {SETTING("retention.bytes", LONG, "-1", "log.retention.bytes",
             "Partition size above which the oldest records are deleted; -1: no limit."),
     INT64_MIN, INT64_MAX, .offset = AT(retention_bytes)},
    {SETTING("retention.ms", LONG, "604800000", "log.retention.ms",
             "Age after which records are deleted; -1: no limit."),
     -1, INT64_MAX, .offset = AT(retention_ms)},
    {SETTING("segment.bytes", INT, "1073741824", "log.segment.bytes",
             "Maximum size of a segment file; reduced if retention requires it."),
     1 << 14, INT32_MAX, .offset = AT(segment_bytes)},
    {SETTING("segment.index.bytes", INT, "10485760", "log.index.size.max.bytes",
             "Indexes are as large as their segments need."),
     4, INT32_MAX},
    {SETTING("segment.jitter.ms", LONG, "0", "log.roll.jitter.ms",
             "Segments are closed when they are due."),
     0, INT64_MAX},
    {SETTING("segment.ms", LONG, "604800000", "log.roll.ms",
             "Age at which a segment file is closed; reduced if retention requires it."),
     1, INT64_MAX},
    {SETTING("unclean.leader.election.enable", BOOLEAN, "false", "unclean.leader.election.enable",
             "Only replicas that are in sync may lead."),
     .only = "a replica that is not in sync can only be elected manually (kafka-leader-election "
             "--election-type UNCLEAN)"},
};

/* Taken and kept like the others, but never shown: tools copy what is shown to Kafka. */
static const struct known mark = {SETTING(CONFIG_COMPACTION, STRING, "held", NULL, ""),
                                  .word = {"on", "held"}};

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

size_t config_settings(void)
{
    return COUNT(settings);
}

struct config_setting config_setting(size_t i)
{
    ASSERT(i < COUNT(settings));
    return settings[i].is;
}

static const struct known *find(struct slice name)
{
    for (size_t i = 0; i < COUNT(settings); i++)
        if (slice_eq_str(name, settings[i].is.name))
            return &settings[i];
    return slice_eq_str(name, mark.is.name) ? &mark : NULL;
}

/* What Java's String.trim takes away. */
static struct slice trim(struct slice s)
{
    while (s.n && s.p[0] <= ' ')
        s = slice_of(s.p + 1, s.n - 1);
    while (s.n && s.p[s.n - 1] <= ' ')
        s.n--;
    return s;
}

/* Decimal with an optional sign, exact. */
static bool parse_int(struct slice s, int64_t *out)
{
    bool minus = s.n > 0 && s.p[0] == '-';
    size_t i = minus || (s.n > 0 && s.p[0] == '+');
    int64_t v = slice_to_int(slice_from(s, i), INT64_MAX);
    if (v < 0 || s.n > NUMBER_DIGITS_MAX)
        return false;
    *out = minus ? -v : v;
    return true;
}

/* "delete", "compact" or both, each once, in any order. False: something else. */
static bool policy_parse(struct slice s, enum contract_cleanup *out)
{
    bool has_delete = false, compact = false;
    for (size_t at = 0;; at++) {
        size_t from = at;
        while (at < s.n && s.p[at] != ',')
            at++;
        struct slice word = trim(slice_of(s.p + from, at - from));
        bool *seen = slice_eq_str(word, "delete")    ? &has_delete
                     : slice_eq_str(word, "compact") ? &compact
                                                     : NULL;
        if (!seen || *seen)
            return false;
        *seen = true;
        if (at == s.n)
            break;
    }
    *out = !compact ? CLEANUP_DELETE : has_delete ? CLEANUP_COMPACT_DELETE : CLEANUP_COMPACT;
    return true;
}

/* The list as it was given, without blanks. */
static struct slice policy_text(struct slice s, struct arena *a)
{
    uint8_t *text = arena_alloc(a, s.n);
    size_t n = 0;
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] > ' ')
            text[n++] = s.p[i];
    return slice_of(text, n);
}

static int refuse(struct err *err, const struct known *k, struct slice value, const char *why)
{
    size_t shown = value.n > CONFIG_VALUE_MAX_BYTES ? CONFIG_VALUE_MAX_BYTES : value.n;
    return err_set(err, ERR_INVALID, "%s=%.*s %s", k->is.name, (int)shown, (const char *)value.p,
                   why);
}

static int read_number(const struct known *k, struct slice value, struct arena *a,
                       struct slice *out, struct err *err)
{
    int64_t v;
    if (!parse_int(value, &v))
        return refuse(err, k, value, "is not a whole number");
    if (v < k->least || v > k->most)
        return refuse(err, k, value,
                      arena_printf(a, "is outside %" PRId64 " to %" PRId64, k->least, k->most));
    *out = slice_str(arena_printf(a, "%" PRId64, v));
    return 0;
}

static int read_fraction(const struct known *k, struct slice value, struct arena *a,
                         struct slice *out, struct err *err)
{
    char *text = arena_strdup(a, value), *end;
    double v = strtod(text, &end);
    if (!value.n || value.n > CONFIG_VALUE_MAX_BYTES || *end ||
        strspn(text, "+-.0123456789eE") != value.n)
        return refuse(err, k, value, "is not a number");
    if (!(v >= (double)k->least && v <= (double)k->most))
        return refuse(err, k, value,
                      arena_printf(a, "is outside %" PRId64 " to %" PRId64, k->least, k->most));
    *out = slice_str(text);
    return 0;
}

static int read_word(const struct known *k, struct slice value, struct arena *a, struct slice *out,
                     struct err *err)
{
    const char *all = "";
    for (size_t i = 0; i < WORDS_MAX && k->word[i]; i++) {
        if (slice_eq_str(value, k->word[i]))
            break;
        all = arena_printf(a, "%s%s%s", all, i ? ", " : "", k->word[i]);
        if (i + 1 == WORDS_MAX || !k->word[i + 1])
            return refuse(err, k, value, arena_printf(a, "is not one of %s", all));
    }
    if (!k->word[0] &&
        (!value.n || value.n > CONFIG_VALUE_MAX_BYTES || value.p[0] < '0' || value.p[0] > '9'))
        return refuse(err, k, value, "is not a version");
    *out = arena_copy(a, value);
    return 0;
}

static int read_value(const struct known *k, struct slice value, struct arena *a, struct slice *out,
                      struct err *err)
{
    enum contract_cleanup cleanup;
    switch (k->is.type) {
    case SETTING_BOOLEAN:
        if (!slice_eq_nocase(value, SLICE_LIT("true")) &&
            !slice_eq_nocase(value, SLICE_LIT("false")))
            return refuse(err, k, value, "is neither true nor false");
        *out = slice_eq_nocase(value, SLICE_LIT("true")) ? SLICE_LIT("true") : SLICE_LIT("false");
        return 0;
    case SETTING_INT:
    case SETTING_LONG:
        return read_number(k, value, a, out, err);
    case SETTING_DOUBLE:
        return read_fraction(k, value, a, out, err);
    case SETTING_STRING:
        return read_word(k, value, a, out, err);
    case SETTING_LIST:
        break;
    }
    if (!k->is.broker_name) { /* throttled replicas */
        *out = SLICE_LIT("");
        return 0;
    }
    if (!value.n)
        return refuse(err, k, value, "is empty: to keep everything, set retention.ms=-1");
    if (!policy_parse(value, &cleanup))
        return refuse(err, k, value, "must consist of delete, compact or both");
    *out = policy_text(value, a);
    return 0;
}

int config_read(const struct view_config *given, struct arena *a, struct view_config *out,
                struct err *err)
{
    const struct known *k = find(given->name);
    if (!k)
        return err_set(err, ERR_INVALID, "unknown setting %.*s",
                       (int)(given->name.n > 100 ? 100 : given->name.n),
                       (const char *)given->name.p);
    *out = (struct view_config){.name = slice_str(k->is.name), .value = SLICE_NULL};
    if (!given->value.p)
        return 0;
    int code = read_value(k, trim(given->value), a, &out->value, err);
    if (code || !k->only || slice_eq_str(out->value, k->is.fallback))
        return code;
    return err_set(err, ERR_UNSUPPORTED, "%s=%.*s is not supported: %s", k->is.name,
                   (int)out->value.n, (const char *)out->value.p, k->only);
}

void config_defaults(struct view_topic *t)
{
    int64_t v;
    for (size_t i = 0; i < COUNT(settings); i++)
        if (settings[i].offset && parse_int(slice_str(settings[i].is.fallback), &v))
            memcpy((char *)t + settings[i].offset, &v, sizeof v);
    t->segment_bytes = 0; /* as each node is set */
    t->min_insync_replicas = 1;
    t->cleanup = CLEANUP_DELETE;
    t->log_append_time = false;
    t->tiering.on = false;
    t->compaction.on = t->compaction.held = false;
    t->compaction.dirty_ratio = 0.5;
}

int32_t config_default_min_insync(const struct view *v, int32_t replicas)
{
    if (view_allows(v, FEATURE_DEFAULT_MIN_INSYNC) && replicas >= MIN_INSYNC_SAFE_REPLICAS)
        return MIN_INSYNC_SAFE;
    return 1;
}

static double fraction_of(struct slice value)
{
    char text[CONFIG_VALUE_MAX_BYTES + 1] = "";
    memcpy(text, value.p, value.n < CONFIG_VALUE_MAX_BYTES ? value.n : CONFIG_VALUE_MAX_BYTES);
    return strtod(text, NULL);
}

void config_apply(const struct view_config *config, struct view_topic *t)
{
    const struct known *k = find(config->name);
    int64_t v;
    if (!k)
        return;
    if (slice_eq_str(config->name, "cleanup.policy"))
        policy_parse(config->value, &t->cleanup);
    if (slice_eq_str(config->name, "message.timestamp.type"))
        t->log_append_time = slice_eq_str(config->value, "LogAppendTime");
    if (slice_eq_str(config->name, "remote.storage.enable"))
        t->tiering.on = slice_eq_str(config->value, "true");
    if (k == &mark)
        t->compaction.on = slice_eq_str(config->value, "on");
    if (slice_eq_str(config->name, "min.cleanable.dirty.ratio"))
        t->compaction.dirty_ratio = fraction_of(config->value);
    if (!parse_int(config->value, &v))
        return;
    if (k->offset)
        memcpy((char *)t + k->offset, &v, sizeof v);
    else if (slice_eq_str(config->name, "min.insync.replicas"))
        t->min_insync_replicas = (int32_t)v;
}

bool config_differs(struct slice name, const struct view_topic *was, const struct view_topic *now)
{
    const struct known *k = find(name);
    if (slice_eq_str(name, "max.message.bytes"))
        return now->max_message_bytes < was->max_message_bytes;
    if (slice_eq_str(name, CONFIG_DECOMPRESSED))
        return config_decompressed_bytes(was) > 0 && now->contract &&
               now->contract->record_limit_bytes != config_decompressed_bytes(was);
    if (slice_eq_str(name, "cleanup.policy"))
        return now->cleanup != was->cleanup;
    if (slice_eq_str(name, "message.timestamp.type"))
        return now->log_append_time != was->log_append_time;
    if (slice_eq_str(name, "min.cleanable.dirty.ratio"))
        return now->compaction.dirty_ratio != was->compaction.dirty_ratio;
    if (slice_eq_str(name, "min.insync.replicas"))
        return now->min_insync_wanted != was->min_insync_wanted;
    return k && k->offset &&
           memcmp((const char *)was + k->offset, (const char *)now + k->offset, sizeof(int64_t)) !=
               0;
}

void config_settle_tiering(struct view_topic *t)
{
    t->tiering.on &= t->kind == TOPIC_PLAIN && t->cleanup == CLEANUP_DELETE;
    for (size_t i = 0; i < t->config_n; i++)
        if (slice_eq_str(t->config[i].name, "remote.log.copy.disable"))
            t->tiering.on &= !slice_eq_str(t->config[i].value, "true");
    if (!t->tiering.on || t->tiering.local_ms < 0)
        t->tiering.local_ms = -1;
    if (!t->tiering.on || t->tiering.local_bytes < 0)
        t->tiering.local_bytes = -1;
}

int64_t config_own_number(const struct view_topic *t, const char *name)
{
    int64_t v;
    for (size_t i = 0; i < t->config_n; i++)
        if (slice_eq_str(t->config[i].name, name) && parse_int(t->config[i].value, &v))
            return v;
    return 0;
}

int64_t config_decompressed_bytes(const struct view_topic *t)
{
    int64_t own = config_own_number(t, CONFIG_DECOMPRESSED);
    return own < ANY_RECORD_BYTES ? own : 0;
}

int64_t config_batch_max_bytes(int64_t record_max_bytes)
{
    struct view_topic standard = {0};
    config_defaults(&standard);
    if (record_max_bytes < 0)
        return INT64_MAX;
    return max_i64(record_max_bytes + CONFIG_BATCH_OVERHEAD_BYTES, standard.max_message_bytes);
}
