/* What the files of the room share. */
#ifndef CLI_INTERNAL_H
#define CLI_INTERNAL_H

#include "apiclient/answer.h"
#include "base/bytes.h"
#include "base/err.h"
#include "base/json.h"
#include "base/slice.h"
#include "base/yaml.h"
#include "cli/limits.h"
#include "os/clock.h"
#include "os/files.h"

#include <cjson/cJSON.h>
#include <stdio.h>

enum cli_exit {
    CLI_DONE = 0,
    CLI_REFUSED = 1,
    CLI_USAGE = 2,
    CLI_UNREACHABLE = 3,
    CLI_DIFF_REFUSED = 4, /* of diff alone, where 1 says that it differs */
};
enum cli_format { CLI_TABLE, CLI_JSON, CLI_YAML };

struct cli_option {
    const char *name;  /* "record-key"; the last of a list has NULL */
    char letter;       /* 'f' for -f, or 0 */
    const char *value; /* what it takes, for the help: "FILE"; NULL: a flag */
    const char *about;
};

struct cli;

struct cli_command {
    const char *path;                 /* "key new": one or two words */
    const char *arguments;            /* "PRODUCER ID" or "" */
    unsigned least, most;             /* how many */
    const struct cli_option *options; /* NULL: none of its own */
    bool remote;                      /* talks to a node: --server and its like */
    bool formats;                     /* -o json|yaml|table */
    int (*run)(struct cli *c);        /* NULL: another room does it (tool.h) */
    const char *about;                /* one line */
    const char *more;                 /* what it teaches: paragraphs and examples */
};

const struct cli_command *cli_commands(size_t *n); /* commands.c: the table */
extern const struct cli_option cli_remote_options[], cli_format_options[]; /* args.c */

/* One parsed command line. */
struct cli {
    const struct cli_command *command;
    const char *argument[CLI_ARGUMENTS_MAX];
    size_t arguments_n;
    struct {
        const struct cli_option *option;
        const char *value; /* "" for a flag */
    } given[CLI_OPTIONS_MAX];
    size_t given_n;
    enum cli_format format;
    struct client_target *target; /* the servers, the one that answered last first (context.h) */
    /* Somebody in this process who answers instead of a node (writ check); NULL: nobody does. */
    int (*instead)(void *of, const char *method, const char *path, const struct bytes *body,
                   struct answer *out);
    void *of;
    /* The server is a temporary node on a copy of a data directory: its audit records from this
     * number on are not the cluster's. 0: it is a real node. */
    int64_t audit_end;
    /* Set if that node cannot read all tiered records. True if this partition has such records,
     * which the sentence then names. */
    bool (*unreadable)(const void *arg, const char *topic, int32_t partition,
                       struct bytes *sentence);
    const void *unreadable_arg;
};

/* args.c. 0, or CLI_USAGE after a message that says what is right. */
int cli_parse(struct cli *c, int argc, char **argv);
const char *cli_value(const struct cli *c, const char *name); /* the last one given, or NULL */
bool cli_flag(const struct cli *c, const char *name);
/* The i-th value of an option that may be repeated, or NULL. */
const char *cli_value_at(const struct cli *c, const char *name, size_t i);
/* Appends the values of an option that may be repeated, separated by commas. */
void cli_join_values(const struct cli *c, const char *name, struct bytes *out);
bool cli_is_number(const char *text); /* of a node or partition */
int cli_usage(const struct cli *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* 0 when the word is in the list; else CLI_USAGE, and the nearest one has been told. */
int cli_known(const struct cli *c, const char *what, struct slice word, const char *const *list,
              size_t n);
/* "writ: ..." on standard error; returns code. */
int cli_fail(enum cli_exit code, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* help.c; list: the table of commands */
void cli_help(FILE *out);
void cli_help_command(const struct cli_command *command, FILE *out);
/* What the commands that begin with this word are for; false: none does, or none follows. */
bool cli_help_group(const struct cli_command *list, size_t n, const char *word, FILE *out);
/* If the word is a kind, lists the forms of get, describe and delete that begin with it. */
void cli_help_kind(const char *word, FILE *out);
int cli_completion(const struct cli *c, const struct cli_command *list, size_t n);

/* answer.c: one call of the admin API. */
/* 0 for any 2xx; otherwise the problem has been told on standard error and the exit code is
 * returned. answer_free in any case. body NULL: none. */
int answer_get(const struct cli *c, const char *method, const char *path, const struct bytes *body,
               struct answer *out);
/* The same, but a problem is left for the caller to tell (answer_tell): 0 for any answer. */
int answer_any(const struct cli *c, const char *method, const char *path, const struct bytes *body,
               struct answer *out);
int answer_tell(const struct answer *a);
int answer_check(const struct answer *a); /* what answer_get adds to answer_any */
/* All pages of a list; *items is a JSON array text with every item as the node wrote it. Nodes that
 * did not answer are told on standard error. */
int answer_list(const struct cli *c, const char *path, struct bytes *items);
/* The cluster of this command, whose list_nodes prints a message and returns an exit code. */
struct client_cluster cli_nodes(const struct cli *c);
/* For a filter that found nothing: 0 when there is such a thing ("topics", "teams"), or it cannot
 * be told; else the exit code, and the nearest name has been told. name NULL: 0. */
int answer_known(const struct cli *c, const char *kinds, const char *name);
void kind_path(struct bytes *path, const char *many, const char *name); /* get.c: /v1/KINDS/NAME */

/* output.c: a cell is the text of a member found by a dotted path ("document.team"). */
struct column {
    const char *title;
    const char *path;
};
const cJSON *output_member(const cJSON *item, const char *path); /* NULL: there is none */
void output_cell(const cJSON *item, const char *path, struct bytes *out);
/* Adds the member `name`, such as "orders:0,1 payments:2", from a list of {topic, partitions}. */
void output_add_partitions(cJSON *item, const char *from, const char *name);
/* On a terminal the table has units and fits the width (table.h). */
void output_table(const cJSON *items, const struct column *columns, size_t n);
/* Prints text as json or yaml, whichever c wants (not CLI_TABLE). */
int output_value(const struct cli *c, struct slice json);
/* All items of a list, in the format that was asked for. */
int output_list(const struct cli *c, const char *path, const struct column *columns, size_t n);

/* progress.c: a bar on standard error, only when that is a terminal and the work takes longer than
 * half a second. */
struct progress {
    const char *what;
    int64_t started_ms, drawn_ms;
    bool drawn;
};
void progress_start(struct progress *p, const char *what);
void progress_step(struct progress *p, uint64_t done, uint64_t total); /* total 0: unknown */
void progress_end(struct progress *p);
void progress_waiting(int64_t since_ms, bool ended); /* for client_set_wait_hook */

/* plan_warnings.c: on standard error. */
void cli_tell_weaknesses(const cJSON *plan);
void cli_tell_notices(const cJSON *plan);

/* change.c: what an apply did or a plan says, or why it was refused. */
int cli_tell_change(struct cli *c, struct answer *a, bool applied);
/* Posts a change. A node describes changed schemas line by line only in a plan, so for prose
 * `preview` is posted to preview_path first, and its lines are added to a->json. */
int cli_post_change(struct cli *c, const char *path, const struct bytes *body,
                    const char *preview_path, const struct bytes *preview, struct answer *a);

/* ledger.c, for audit.c: the path of a list with the filters that were given; and what is told when
 * it is empty. */
int ledger_path(const struct cli *c, const char *list, struct bytes *path);
int ledger_none(struct cli *c);
void ledger_warn_of_empty_span(const struct cli *c);
/* Reports the nodes that a page lacks, unless they are those in *told, which it updates. */
void ledger_tell_missing(const struct answer *a, struct bytes *told);

/* The commands. */
int cli_plan(struct cli *c);
int cli_export_asyncapi(struct cli *c); /* asyncapi.c */
int cli_get(struct cli *c);
int cli_describe_flows(struct cli *c, const char *topic);
int cli_delete(struct cli *c);
/* Prints what a node reports on its status socket, and returns whether that included the tables.
 * Otherwise the caller prints the text itself: it is not a status, or it goes to a pipe. */
bool cli_status_local(struct slice json);
/* Of a topic that was just deleted: whether it can be brought back. */
void cli_tell_kept(const struct cli *c, const char *topic);

#endif
