#include "program.h"

static void say(const char *step, bool ok, const struct told *t, double seconds, const char *more)
{
    printf("{\"step\":\"%s\",", step);
    if (t->skipped)
        printf("\"skip\":\"");
    else
        printf("\"ok\":%s,\"s\":%.1f,%s\"detail\":\"", ok ? "true" : "false", seconds, more);
    for (const char *p = t->text; *p; p++) {
        if (*p == '"' || *p == '\\')
            putchar('\\');
        if ((unsigned char)*p >= ' ')
            putchar(*p);
    }
    puts("\"}");
    fflush(stdout);
}

static bool wanted(const char *step)
{
    const char *list = getenv("CLIENTS_STEPS");
    char padded[2000], name[100];
    if (!list || !*list)
        return true;
    snprintf(padded, sizeof(padded), " %s ", list);
    snprintf(name, sizeof(name), " %s ", step);
    return strstr(padded, name) != NULL;
}

static void step(const char *name, bool (*act)(struct told *), const char *more)
{
    struct told t = {.text = ""};
    int64_t began = now_ms();
    if (!wanted(name))
        return;
    bool ok = act(&t);
    say(name, ok, &t, (double)(now_ms() - began) / 1000, more);
}

static void codec_step(const char *codec)
{
    struct told t = {.text = ""};
    char name[40], more[300];
    int64_t began = now_ms();
    snprintf(name, sizeof(name), "codec-%s", codec);
    if (!wanted(name))
        return;
    snprintf(more, sizeof(more), "\"codec\":\"%s\",\"topic\":\"%scodec-%s\",", codec, prefix,
             codec);
    bool ok = step_codec(&t, codec);
    say(name, ok, &t, (double)(now_ms() - began) / 1000, more);
}

int main(void)
{
    static const char *const codecs[] = {"none", "gzip", "snappy", "lz4", "zstd"};
    char more[300];
    bootstrap = getenv("CLIENTS_BOOTSTRAP");
    prefix = getenv("CLIENTS_PREFIX");
    records = atoi(getenv("CLIENTS_RECORDS"));
    if (!strcmp(getenv("CLIENTS_STEPS"), "enter")) {
        step("enter", step_enter, "");
        return 0;
    }
    if (!strcmp(getenv("CLIENTS_STEPS"), "relay")) {
        relay(getenv("CLIENTS_RELAY_TOPIC"));
        return 0;
    }
    step("gaps", step_gaps, "");
    step("admin-topics", step_admin_topics, "");
    for (size_t i = 0; i < sizeof(codecs) / sizeof(codecs[0]); i++)
        codec_step(codecs[i]);
    snprintf(more, sizeof(more), "\"topic\":\"%sidempotent\",", prefix);
    step("idempotent", step_idempotent, more);
    step("seek-time", step_time, "");
    step("signed", step_signed, "");
    step("refusal", step_refusal, "");
    step("quarantine", step_quarantine, "");
    step("transactions", step_transactions, "");
    step("group-join", step_join, "");
    step("group-rebalance", step_rebalance, "");
    step("group-consume", step_consume, "");
    step("group-node-killed", step_killed, "");
    step("group-leave", step_leave, "");
    step("group-commits", step_commits, "");
    step("admin-groups", step_admin_groups, "");
    close_members();
    step("new-protocol", step_new_protocol, "");
    return 0;
}
