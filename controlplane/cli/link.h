/* The commands `writ link`. Those that need more than the admin API are in node/commands/backup. */
#ifndef CLI_LINK_H
#define CLI_LINK_H

#include "cli/internal.h"

/* link.c. An int is an exit code. */
int cli_link_list(struct cli *c);
int cli_link_status(struct cli *c);
int cli_link_secret(struct cli *c);
int cli_describe_link(struct cli *c, const char *name);

/* answer_get for /v1/links/NAME followed by `below`. */
int cli_link_call(const struct cli *c, const char *method, const char *name, const char *below,
                  const cJSON *body, struct answer *out);
int cli_link_output(const struct cli *c, const cJSON *value); /* as JSON or YAML */
/* The following take topics as a link's status has them. */
bool cli_link_topic_is(const cJSON *topic, const char *state);
/* What stops the topic, what it waits for, or what is unknown about it; or "". */
const char *cli_link_topic_note(const cJSON *topic);
void cli_link_print_topics(const cJSON *topics);

/* link_applications.c: `writ link status` with any of its own options. */
int cli_link_applications(struct cli *c);

/* link_move.c. The link is the command's argument. */
typedef int cli_schema_import(struct cli *c, const char *registry_url);
int cli_link_promote(struct cli *c, cli_schema_import *import);
int cli_link_revert(struct cli *c);
int cli_link_timeout(const struct cli *c, int64_t *ms); /* keeps *ms without --timeout */
cJSON *cli_link_new_request(bool accepts_loss, bool is_dry_run);
/* Requests an action, such as "/resync", for the patterns of --topic or else for all topics. Takes
 * the body. */
int cli_link_request(const struct cli *c, const char *action, cJSON *body, struct answer *plan);
/* Likewise, without topics. */
int cli_link_post(const struct cli *c, const char *action, cJSON *body, struct answer *plan);
/* Reads the link's status, unless status->status is not 200 afterwards. Silence is an error only
 * if *heard_ms, which a response updates, is long ago. */
int cli_link_poll(const struct cli *c, int64_t *heard_ms, struct answer *status);

#endif
