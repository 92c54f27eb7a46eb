/* The part of writ link failover that needs the Kafka protocol. */
#include "cli/link_site.h"
#include "commands/client/cut_transactions.h"
#include "commands/records/admin.h"
#include "commands/records/left_out.h"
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

static int save_cuts(struct transactions *t, const char *directory, struct cut_transactions *cuts,
                     cJSON *result)
{
    struct err err = {0};
    int64_t records_n = 0;
    int rc = left_out_prepare(directory, &err);
    if (rc == 0)
        rc = left_out_save(&t->k, directory, cuts, &records_n, &err);
    if (rc != 0)
        return transactions_fail(rc, &err);
    cJSON_AddStringToObject(result, "saved_to", directory);
    cJSON_AddNumberToObject(result, "saved_records", (double)records_n);
    return 0;
}

static int list_cut(const struct cli *c, cJSON *result)
{
    struct transactions t;
    struct cut_transactions cuts = {0};
    struct err err = {0};
    int rc = transactions_open(&t, c);
    if (rc == 0)
        rc = transactions_fail(cut_transactions_list(&t.k, &t.arena, &cuts, &err), &err);
    cJSON *list = rc == 0 ? cJSON_CreateArray() : cJSON_CreateNull();
    cJSON_AddItemToObject(result, "cut_transactions", list);
    cJSON_AddItemToObject(result, "whole_transactions",
                          rc == 0 ? cJSON_CreateBool(cuts.is_exact) : cJSON_CreateNull());
    for (size_t i = 0; i < cuts.n; i++)
        add_cut(list, &cuts.item[i], &t.arena);
    if (rc == 0 && cli_value(c, "save") != NULL)
        rc = save_cuts(&t, cli_value(c, "save"), &cuts, result);
    transactions_close(&t);
    return rc;
}

int link_failover_run(struct cli *c)
{
    struct err err = {0};
    if (cli_value(c, "save") != NULL && left_out_prepare(cli_value(c, "save"), &err) != 0)
        return cli_fail(CLI_REFUSED, "%s; nothing was changed", err.msg);
    return cli_link_failover(c, list_cut);
}
