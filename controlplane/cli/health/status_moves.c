#include "cli/health/health.h"

#include "cli/display.h"

enum { MOVES_PRINTED_MAX = 20 };

/* -1: the member is null or absent. */
static double move_number(const cJSON *object, const char *name)
{
    const cJSON *value = output_member(object, name);
    return cJSON_IsNumber(value) ? value->valuedouble : -1;
}

static void add_move_nodes(struct bytes *line, const cJSON *move, const char *side)
{
    if (cJSON_GetArraySize(output_member(move, side)) == 0)
        return;
    bytes_printf(line, " %s node ", side);
    output_cell(move, side, line);
}

static void print_move(const cJSON *move)
{
    double total = move_number(move, "total_bytes"), remaining = move_number(move, "remaining_ms");
    struct bytes line = {0};
    output_cell(move, "topic", &line);
    bytes_printf(&line, "/%.0f", move_number(move, "partition"));
    add_move_nodes(&line, move, "from");
    add_move_nodes(&line, move, "to");
    bytes_add_str(&line, ", ");
    output_cell(move, "purpose", &line);
    if (total >= 0) {
        bytes_add_str(&line, ": ");
        display_size(move_number(move, "copied_bytes"), &line);
        bytes_add_str(&line, " of ");
        display_size(total, &line);
    }
    if (remaining >= 0) {
        bytes_add_str(&line, ", about ");
        display_duration(remaining, &line);
        bytes_add_str(&line, " left");
    }
    (void)fprintf(stderr, "writ: moving %s\n", bytes_cstr(&line));
    bytes_free(&line);
}

static void print_job(const cJSON *job)
{
    const cJSON *moves = output_member(job, "moves"), *move;
    const char *kind = answer_text(job, "kind");
    int printed = 0;
    if (strcmp(kind, "rebuild") == 0 || strcmp(kind, "rebalance") == 0)
        (void)fprintf(stderr, "writ: %s\n", answer_text(job, "message"));
    cJSON_ArrayForEach(move, moves)
    {
        if (printed == MOVES_PRINTED_MAX)
            break;
        print_move(move);
        printed++;
    }
    double more = move_number(job, "total") - move_number(job, "done") - printed;
    if (moves && more > 0)
        (void)fprintf(stderr, "writ: %.0f further partitions are moving\n", more);
}

/* The request would wait for a controller that is missing. */
static bool controller_responds(const cJSON *status)
{
    const cJSON *node, *nodes = output_member(status, "nodes");
    bool has_others =
        cJSON_GetArraySize(nodes) + cJSON_GetArraySize(output_member(status, "missing")) > 1;
    cJSON_ArrayForEach(node, nodes)
    {
        if (cJSON_Compare(output_member(node, "node"), output_member(status, "controller"), true))
            return has_others;
    }
    return false;
}

void status_print_moves(const struct cli *c, const cJSON *status)
{
    struct answer a = {0};
    const cJSON *jobs = NULL, *job;
    if (!controller_responds(status))
        return;
    if (answer_any(c, "GET", "/v1/jobs", NULL, &a) == 0 && a.status == 200)
        jobs = output_member(a.json, "items");
    (void)fflush(stdout);
    cJSON_ArrayForEach(job, jobs) print_job(job);
    answer_free(&a);
}
