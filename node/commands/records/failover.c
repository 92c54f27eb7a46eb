/* The part of writ link failover that needs the Kafka protocol. */
#include "cli/link_site.h"
#include "commands/client/cut_transactions.h"
#include "commands/records/admin.h"
#include "commands/records/transactions.h"

static void add_cut(cJSON *list, const struct cut_transaction *t, struct arena *a)
{
    cJSON *item = cJSON_CreateObject();
    cJSON_AddItemToArray(list, item);
    cJSON_AddNumberToObject(item, "producer_id", (double)t->producer_id);
    if (t->transactional_id.n > 0)
        cJSON_AddStringToObject(item, "transactional_id", arena_strdup(a, t->transactional_id));
    else
        cJSON_AddNullToObject(item, "transactional_id");
    cJSON_AddStringToObject(item, "topic", arena_strdup(a, t->topic));
    cJSON_AddNumberToObject(item, "partition", t->partition);
    if (t->first_offset >= 0)
        cJSON_AddNumberToObject(item, "first_offset", (double)t->first_offset);
    else
        cJSON_AddNullToObject(item, "first_offset");
}

static int list_cut(const struct cli *c, cJSON *list)
{
    struct transactions t;
    struct cut_transaction *cut = NULL;
    struct err err = {0};
    size_t n = 0;
    int rc = transactions_open(&t, c);
    if (rc == 0)
        rc = transactions_fail(cut_transactions_list(&t.k, &t.arena, &cut, &n, &err), &err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        add_cut(list, &cut[i], &t.arena);
    transactions_close(&t);
    return rc;
}

int link_failover_run(struct cli *c)
{
    return cli_link_failover(c, list_cut);
}
